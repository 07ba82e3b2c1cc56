<?xml version="1.0" encoding="UTF-8"?>
<!-- Fetches the MCP registry of Spring AI Alibaba and what it needs; the program is built by javac. -->
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>rollcall</groupId>
  <artifactId>spring-ai-client</artifactId>
  <version>1</version>
  <!-- Spring Boot and Spring AI have the versions that the registry is built for. -->
  <dependencyManagement>
    <dependencies>
      <dependency>
        <groupId>org.springframework.boot</groupId>
        <artifactId>spring-boot-dependencies</artifactId>
        <version>3.5.10</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
      <!-- The registry brings an older MCP SDK and validator, with which Spring AI does not start. -->
      <dependency>
        <groupId>com.networknt</groupId>
        <artifactId>json-schema-validator</artifactId>
        <version>2.0.0</version>
      </dependency>
      <dependency>
        <groupId>io.modelcontextprotocol.sdk</groupId>
        <artifactId>mcp-bom</artifactId>
        <version>0.17.0</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
    </dependencies>
  </dependencyManagement>
  <dependencies>
    <dependency>
      <groupId>org.springframework.ai</groupId>
      <artifactId>spring-ai-starter-mcp-server-webmvc</artifactId>
      <version>1.1.2</version>
    </dependency>
    <dependency>
      <groupId>com.alibaba.cloud.ai</groupId>
      <artifactId>spring-ai-alibaba-mcp-registry</artifactId>
      <version>${alibaba.version}</version>
    </dependency>
  </dependencies>
</project>
