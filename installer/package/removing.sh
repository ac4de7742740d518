#!/bin/sh
# Before the package goes, not before another takes its place: dpkg says "remove", rpm 0.
set -e
case "$1" in remove | 0) ;; *) exit 0 ;; esac
if [ -z "$DPKG_ROOT" ] && [ -d /run/systemd/system ]; then
	systemctl --quiet disable --now gatehouse.service
else
	rm -f "$DPKG_ROOT/etc/systemd/system/multi-user.target.wants/gatehouse.service"
fi
if [ -z "$DPKG_ROOT" ] && [ -d /run/systemd/system ] && [ -e /etc/systemd/system/gatehouse-prune.timer ]; then
	systemctl --quiet disable --now gatehouse-prune.timer
else
	rm -f "$DPKG_ROOT/etc/systemd/system/timers.target.wants/gatehouse-prune.timer"
fi
