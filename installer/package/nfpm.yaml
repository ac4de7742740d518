# The .deb and .rpm of a release: 'make release'. What is in /usr/lib/gatehouse is only
# where the package keeps its release; it runs from /opt/gatehouse, where others lie
# beside it.
name: gatehouse
arch: amd64
platform: linux
version: ${VERSION}
maintainer: Gatehouse
description: |
  On-premise identity verification.
  One node of Gatehouse, as a systemd service. Run 'gatehouse install' after the first
  installation, and 'gatehouse upgrade apply' after later ones.
section: admin
license: Apache-2.0
# The program brings a C++ library for hosts without one, which needs a newer glibc.
overrides:
  deb:
    depends: [systemd, "libc6 (>= ${GLIBC})", libstdc++6]
  rpm:
    depends: [systemd, "glibc >= ${GLIBC}", libstdc++]
rpm:
  buildhost: gatehouse # whichever it was
contents:
  - src: ${RELEASE}/gatehouse
    expand: true
    dst: /usr/lib/gatehouse/gatehouse
    file_info: {mode: 0755}
  - src: /opt/gatehouse/current/bin/gatehouse
    dst: /usr/bin/gatehouse
    type: symlink
  - src: installer/gatehouse.service
    dst: /usr/lib/systemd/system/gatehouse.service
    file_info: {mode: 0644}
  - src: ${RELEASE}/gatehouse.yaml
    expand: true
    dst: /usr/share/doc/gatehouse/gatehouse.yaml
    file_info: {mode: 0644}
  - src: ${RELEASE}/licences
    expand: true
    dst: /usr/share/doc/gatehouse/licences
    file_info: {mode: 0644}
  - src: LICENSE
    dst: /usr/share/doc/gatehouse/copyright
    file_info: {mode: 0644}
  - src: ${RELEASE}/share/doc/gatehouse/
    expand: true
    dst: /usr/share/doc/gatehouse
  - src: ${RELEASE}/share/man/man1/*.1.gz
    expand: true
    dst: /usr/share/man/man1/
  - src: ${RELEASE}/share/bash-completion/completions/gatehouse
    expand: true
    dst: /usr/share/bash-completion/completions/gatehouse
  - src: ${RELEASE}/share/fish/vendor_completions.d/gatehouse.fish
    expand: true
    dst: /usr/share/fish/vendor_completions.d/gatehouse.fish
  - src: ${RELEASE}/share/zsh/site-functions/_gatehouse
    expand: true
    dst: /usr/share/zsh/vendor-completions/_gatehouse
    packager: deb
  - src: ${RELEASE}/share/zsh/site-functions/_gatehouse
    expand: true
    dst: /usr/share/zsh/site-functions/_gatehouse
    packager: rpm
scripts:
  postinstall: installer/package/installed.sh
  preremove: installer/package/removing.sh
  postremove: installer/package/removed.sh
