#!/bin/sh
# Data, key file, configuration and user stay, also where dpkg purges.
set -e
case "$1" in remove | 0) ;; *) exit 0 ;; esac
rm -rf "$DPKG_ROOT/opt/gatehouse"
rm -f "$DPKG_ROOT/etc/systemd/system/gatehouse-gpu.service" "$DPKG_ROOT/etc/systemd/system/gatehouse.service.d/gpu.conf"
rm -f "$DPKG_ROOT"/etc/systemd/system/gatehouse-prune.* "$DPKG_ROOT/etc/gatehouse/prune-credentials" "$DPKG_ROOT/etc/gatehouse/prune-ca.pem"
rm -f "$DPKG_ROOT/etc/fapolicyd/trust.d/gatehouse"
[ -n "$DPKG_ROOT" ] || [ ! -e /run/fapolicyd.pid ] || timeout 30 fapolicyd-cli --update >/dev/null || true
[ -n "$DPKG_ROOT" ] || [ ! -d /run/systemd/system ] || systemctl daemon-reload
