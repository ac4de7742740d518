#!/bin/sh
# Finds what the build needs that is not there, with 'test', 'test full', 'network', 'field', 'container' or 'clients' also what
# these need, installs it from Debian where this user may, and otherwise prints the line to run.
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
if [ "${1:-}" = test ]; then
	command -v chromium-headless-shell >/dev/null || need chromium-headless-shell # the console and the capture page
	command -v curl >/dev/null || need curl # the manual's commands
	command -v git >/dev/null || need git # the tests of the lints and of the release check
	command -v jq >/dev/null || need jq
fi
if [ "${2:-}" = full ]; then
	command -v firefox-esr >/dev/null || need firefox-esr
	command -v pdftotext >/dev/null || need poppler-utils # reads the PDF reports back
	command -v softhsm2-util >/dev/null || need softhsm2  # a PKCS#11 token
	[ -n "$(ls /usr/lib/*/rsyslog/lmnsd_gtls.so 2>/dev/null)" ] || need rsyslog-gnutls # a real syslog receiver
	[ -n "$(ls /usr/lib/*/libeac.so.3 2>/dev/null)" ] || need libeac3 # OpenPACE, for the independent chip
	/usr/bin/python3 -c 'import cryptography' 2>/dev/null || need python3-cryptography
	[ -x /usr/sbin/pcscd ] || need pcscd
	[ -e /usr/lib/pcsc/drivers/serial/libifdvpcd.so ] || need vsmartcard-vpcd # a virtual reader for pcscd
fi
case "$*" in
'test full' | network | field | container) command -v ip >/dev/null || [ -x /usr/sbin/ip ] || need iproute2 ;; # networks of their own
esac
if [ "${1:-}" = field ]; then
	command -v debootstrap >/dev/null || [ -x /usr/sbin/debootstrap ] || need debootstrap
	command -v systemd-nspawn >/dev/null || need systemd-container
	command -v mvn >/dev/null || need maven # fetches Keycloak
fi
if [ "${1:-}" = container ]; then
	command -v runc >/dev/null || [ -x /usr/sbin/runc ] || need runc
	command -v umoci >/dev/null || need umoci # unpacks the image
	[ -e /usr/share/containers/seccomp.json ] || need golang-github-containers-common # the seccomp profile of Podman and CRI-O
fi
if [ "${1:-}" = clients ]; then
	command -v mvn >/dev/null || need maven
	command -v javac >/dev/null || need default-jdk-headless
	python3 -m ensurepip --version >/dev/null 2>&1 || need python3-venv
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
