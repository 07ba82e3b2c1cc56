# The deb and the rpm. dist.sh runs nfpm in a folder with the files of an archive, and of this one in packaging/.
name: rollcall
arch: ${ARCH}
version: ${VERSION}
version_schema: none
section: net
priority: optional
maintainer: The Rollcall authors
license: Apache-2.0
description: |-
  Service registry and configuration server for Nacos clients
  One static binary with the server, its web console and its command line.
contents:
  - {src: rollcall, dst: /usr/bin/rollcall, file_info: {mode: 0755}}
  - {src: packaging/rollcall.service, dst: /usr/lib/systemd/system/rollcall.service}
  - {src: packaging/rollcall-link@.service, dst: /usr/lib/systemd/system/rollcall-link@.service}
  - {src: packaging/rollcall-render@.service, dst: /usr/lib/systemd/system/rollcall-render@.service}
  - {dst: /etc/rollcall, type: dir}
  - {src: packaging/rollcall.yaml, dst: /etc/rollcall/rollcall.yaml, type: config|noreplace}
  - {src: packaging/rollcall.logrotate, dst: /etc/logrotate.d/rollcall, type: config|noreplace}
  - {src: completions/rollcall.bash, dst: /usr/share/bash-completion/completions/rollcall}
  - {src: completions/rollcall.fish, dst: /usr/share/fish/vendor_completions.d/rollcall.fish}
  - {src: completions/rollcall.zsh, dst: /usr/share/zsh/vendor-completions/_rollcall, packager: deb}
  - {src: completions/rollcall.zsh, dst: /usr/share/zsh/site-functions/_rollcall, packager: rpm}
  - {dst: /usr/share/doc/rollcall, type: dir}
  - {src: "*.md", dst: /usr/share/doc/rollcall/}
  - {src: docs, dst: /usr/share/doc/rollcall/docs, type: tree}
  - {src: deploy, dst: /usr/share/doc/rollcall/deploy, type: tree}
  - {src: examples, dst: /usr/share/doc/rollcall/examples, type: tree}
  - {src: NOTICE, dst: /usr/share/doc/rollcall/NOTICE}
  - {src: LICENSE, dst: /usr/share/doc/rollcall/copyright, packager: deb}
  - {src: LICENSE, dst: /usr/share/doc/rollcall/LICENSE, packager: deb}
  - {src: LICENSE, dst: /usr/share/doc/rollcall/LICENSE, packager: rpm, type: license}
scripts:
  postinstall: packaging/postinstall.sh
  preremove: packaging/preremove.sh
  postremove: packaging/postremove.sh
overrides:
  deb:
    depends: [passwd]
    recommends: [logrotate]
  rpm:
    depends: [/usr/sbin/useradd]
    recommends: [logrotate]
rpm:
  buildhost: localhost
