/*M!999999\- enable the sandbox mode */ 
/*!40101 SET @saved_cs_client     = @@character_set_client */;
/*!40101 SET character_set_client = utf8mb4 */;
CREATE TABLE `config_info` (
  `id` bigint(20) NOT NULL,
  `data_id` varchar(255) DEFAULT NULL,
  `group_id` varchar(128) DEFAULT NULL,
  `content` text DEFAULT NULL,
  `md5` varchar(32) DEFAULT NULL,
  `tenant_id` varchar(128) DEFAULT NULL,
  PRIMARY KEY (`id`)
) ENGINE=InnoDB DEFAULT CHARSET=latin1 COLLATE=latin1_swedish_ci;
/*!40101 SET character_set_client = @saved_cs_client */;
INSERT INTO `config_info` VALUES
(1,'a.yaml','G','id: ^\\d{4}$ # it\'s C:\\new',NULL,'');
/*!40101 SET @saved_cs_client     = @@character_set_client */;
/*!40101 SET character_set_client = utf8mb4 */;
CREATE TABLE `his_config_info` (
  `id` bigint(20) NOT NULL,
  `data_id` varchar(255) DEFAULT NULL,
  `group_id` varchar(128) DEFAULT NULL,
  `content` text DEFAULT NULL,
  `md5` varchar(32) DEFAULT NULL,
  `tenant_id` varchar(128) DEFAULT NULL
) ENGINE=InnoDB DEFAULT CHARSET=latin1 COLLATE=latin1_swedish_ci;
/*!40101 SET character_set_client = @saved_cs_client */;
INSERT INTO `his_config_info` VALUES
(1,'a.yaml','G','id: ^\\d{4}$ # it\'s C:\\new',NULL,'');
