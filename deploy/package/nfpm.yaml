# The deb and the rpm. The script "build" prepares the files, and sets the variables.
#
# The packages own neither /etc/default/etcd nor anything under /var, so no upgrade or removal changes settings or data,
# or asks about them.
name: cairn
version: ${VERSION}
arch: ${ARCH}
section: database
license: Apache-2.0
maintainer: ${CAIRN_MAINTAINER}
homepage: ${CAIRN_URL}
description: |-
  etcd v3 server for the JVM
  Cairn is a distributed key-value store with the API and the flags of etcd.
  This package has the server, etcdutl, etcd's own etcdctl and a Java runtime.

contents:
  - {src: program, dst: /usr/lib/cairn, type: tree}
  - {src: /usr/lib/cairn/bin/etcd, dst: /usr/bin/etcd, type: symlink}
  - {src: /usr/lib/cairn/bin/etcdctl, dst: /usr/bin/etcdctl, type: symlink}
  - {src: /usr/lib/cairn/bin/etcdutl, dst: /usr/bin/etcdutl, type: symlink}
  - {src: etcd.service, dst: /usr/lib/systemd/system/etcd.service}
  - {src: manual, dst: /usr/share/doc/cairn, type: tree}
  # Minimal systems leave out /usr/share/doc, so these are copies.
  - {dst: /usr/share/cairn, type: dir}
  - {src: manual/deploy/systemd/etcd.default, dst: /usr/share/cairn/etcd.default}
  - {src: manual/deploy/prometheus, dst: /usr/share/cairn/prometheus, type: tree}
  - {src: manual/deploy/grafana, dst: /usr/share/cairn/grafana, type: tree}

scripts:
  postinstall: postinst
  preremove: prerm
  postremove: postrm

overrides:
  deb:
    depends: [libc6 (>= 2.17), passwd]
    recommends: [ca-certificates]
    provides: [etcd-server, etcd-client]
    # Without "replaces", dpkg removes etcd-server before it unpacks this package. In the other order, the removal of
    # /lib/systemd/system/etcd.service would delete the new unit, because /lib is a link to /usr/lib.
    conflicts: [etcd-server, etcd-client]
    scripts:
      preinstall: preinst
  rpm:
    depends: [glibc >= 2.17, coreutils, findutils, grep, sed, /usr/bin/setpriv, /usr/sbin/useradd]
    recommends: [ca-certificates]
    conflicts: [etcd]

rpm:
  # The default is the name of the build machine.
  buildhost: localhost
