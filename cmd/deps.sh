#!/bin/sh
# Finds what the build needs that is not there, with 'test', 'test full' or 'field' also what these need,
# installs it from Debian where this user may, and otherwise prints the line to run.
set -eu
missing=""
need() { missing="$missing $1"; }

command -v go >/dev/null || { echo "deps: Go 1.26 or newer is required (package golang-go, or the official archive)" >&2; exit 1; }
command -v gcc >/dev/null || need gcc
command -v dpkg-deb >/dev/null || need dpkg
command -v npm >/dev/null || need npm
python3 -m pip --version >/dev/null 2>&1 || command -v pip3 >/dev/null || command -v pip >/dev/null || need python3-pip
[ -e /usr/include/stdio.h ] || need libc6-dev
[ -e /usr/include/jpeglib.h ] && [ -e "$(gcc -print-file-name=libjpeg.a 2>/dev/null || echo none)" ] || need libjpeg62-turbo-dev
command -v ip >/dev/null || [ -x /usr/sbin/ip ] || need iproute2 # the tests' own networks
[ "${1:-}" != test ] || command -v chromium >/dev/null || need chromium # the console's tests
[ "${1:-}" != test ] || command -v firefox-esr >/dev/null || need firefox-esr # the capture page's tests
[ "${1:-}" != test ] || command -v pdftotext >/dev/null || need poppler-utils # reads the PDF reports back
[ "${1:-}" != test ] || command -v softhsm2-util >/dev/null || need softhsm2 # a PKCS#11 token
[ "${1:-}" != test ] || command -v curl >/dev/null || need curl # the manual's commands
[ "${1:-}" != test ] || command -v jq >/dev/null || need jq
[ "${2:-}" != full ] || [ -n "$(ls /usr/lib/*/rsyslog/lmnsd_gtls.so 2>/dev/null)" ] || need rsyslog-gnutls # a real syslog receiver
if [ "${1:-}" = field ]; then
	command -v debootstrap >/dev/null || [ -x /usr/sbin/debootstrap ] || need debootstrap
	command -v systemd-nspawn >/dev/null || need systemd-container
	command -v mvn >/dev/null || need maven # fetches Keycloak
fi
[ -n "$missing" ] || exit 0

run="apt-get install -y --no-install-recommends$missing"
if [ "$(id -u)" = 0 ]; then
	sudo=""
elif sudo -n true 2>/dev/null; then
	sudo="sudo"
else
	echo "deps: missing packages; run:  sudo apt-get update && sudo $run" >&2
	exit 1
fi
echo "deps: installing$missing"
export DEBIAN_FRONTEND=noninteractive
$sudo apt-get update -qq
$sudo $run
