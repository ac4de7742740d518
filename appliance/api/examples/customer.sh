#!/bin/bash
# Plays the customer of a test tenant: opens a capture link, consents, and sends a specimen as every picture and frame.
set -euo pipefail
[ $# = 3 ] || { echo 'usage: bash customer.sh CA SPECIMEN LINK' >&2; exit 2; }
ca=$1 specimen=$2 link=$3
json='Content-Type: application/json' jpeg='Content-Type: image/jpeg'

# call keeps the answer, and field reads from it.
call() { answer=$(curl -sS --fail-with-body --cacert "$ca" "$@") || { echo "$answer" >&2; exit 1; }; }
field() { jq -cr "$@" <<<"$answer"; }

call -H "$json" -d '{}' "$link"
page=${link%/capture/*}$(field .session_url)
token="Authorization: Bearer $(field .token)"

call -H "$token" -H "$json" -d "$(field '{agree: true, version: .state.consent.version}')" "$page/consent"
call -H "$token" -H "$jpeg" -T "$specimen" "$page/evidence/document_front"
call -H "$token" -X POST "$page/skip/document_back"
call -H "$token" -H "$jpeg" -T "$specimen" "$page/evidence/selfie"

sum=$(sha256sum <"$specimen" | cut -c 1-64)
call -H "$token" -H "$json" -d '{"no_flash": true}' "$page/challenge"
while [ "$(field .state)" = running ]; do
	manifest=$(field --arg sum "$sum" '{nonce, previous, step: .step.number, frames: [range(.step.min_frames) | {sha256: $sum, at_ms: 0}]}')
	frames=()
	for _ in $(seq "$(field .step.min_frames)"); do
		frames+=(-F "frame=@$specimen")
	done
	call -H "$token" --form-string "manifest=$manifest" "${frames[@]}" "$page/challenge/steps"
done

call -H "$token" -X POST "$page/submit"
