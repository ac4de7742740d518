#!/bin/bash
# Usage: record.sh PROGRAM ARCHIVE
# Lets a release's program write a backup and a tenant's export, and packs them with what it answered. README.md lists the files.
set -euo pipefail
program=$(realpath "$1") archive=$(realpath "$2")
work=$(mktemp -d)
cd "$work"
mkdir out out/data out/keys
umask 077

"$program" run --data node --listen 127.0.0.1:0 --json >started.json 2>node.log &
node=$!
trap 'kill $node; wait $node; rm -rf "$work"' EXIT
until [ -s started.json ]; do kill -0 $node && sleep 1; done

as() { "$program" "${@:2}" --profile "out/$1.json"; }
as admin setup --server "$(jq -r .address started.json)" --ca "$(jq -r .certificate started.json)" \
	--code "$(jq -r .setup_code started.json)" --organisation "First Bank"

# The backup begins first, so that a restore has to replay all that follows.
"$program" backup secret --json | jq -r .secret >out/secret
as admin backup enable --to "$work/out/data" --keys-to "$work/out/keys" --secret-file out/secret
until [ -n "$(find out/data/state -type f)" ]; do sleep 1; done

# A test tenant's pictures show nobody. They still work at a fraction of their size.
tenant=$(as admin tenant create --organisation "Second Bank" --test --out out/owner.json --json | jq -r .tenant)
echo "$tenant" >out/tenant
as owner client create --name staff --role operator --role reviewer --role compliance --role auditor --out out/staff.json
"$program" specimen test --out specimens approved rejected review
for outcome in approved rejected review; do djpeg -scale 3/8 specimens/$outcome.jpg | cjpeg -quality 30 >$outcome.jpg; done
cp approved.jpg out/selfie.jpg

verify() {
	echo "$1" | as staff session verify --document "$2.jpg" --selfie approved.jpg --subject-ref-file - \
		--consent-text 2026-03 --consent-channel branch --wait 30s --json >"out/$1.json"
}
verify approved approved
verify rejected rejected
verify review review
verify erased approved
echo "court order 17" | as staff hold set "$(jq -r .subject out/rejected.json)" --reason-file -
as staff subject erase "$(jq -r .subject out/erased.json)" --reason subject_request --yes
as staff session result "$(jq -r .id out/approved.json)" --purpose audit --json >out/result.json
as staff audit checkpoint --out out/checkpoint

if "$program" help tenant export >/dev/null 2>&1; then
	for name in anna ben; do as admin client create --name $name --role platform_admin --out out/$name.json; done
	"$program" tenant keygen --out out/receiver.key
	request=$(as anna tenant export "$tenant" --to out/receiver.key.pub | grep -o -m 1 'req_\w*')
	as ben tenant approve "$tenant" "$request"
	as anna tenant export "$tenant" --out out/export.tar.age
	rm out/anna.json out/ben.json out/receiver.key.pub
fi

applied=$(as admin status --json | jq .applied_index)
until { as admin backup status --json || true; } | jq -e ".index >= $applied and .pictures_lag_seconds == 0" >/dev/null; do sleep 1; done
rm out/owner.json
tar -czf "$archive" -C out .
