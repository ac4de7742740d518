#!/bin/sh
# Prints the commit of the sources for 'gatehouse version'. It prints nothing if they are an archive, even one that was unpacked
# inside another checkout.
[ ! -e .git ] || git describe --always --dirty --abbrev=12 --exclude '*' 2>/dev/null || true
