#!/bin/sh
# make run: starts a demo node, sets it up and has specimens verified through its API if it is new,
# prints the link that signs in to the console, and goes on serving (ONCE=1: ends).
set -eu
dir=build/demo samples=build/assets/samples
listen=${LISTEN:-127.0.0.1:8443}
mkdir -p "$dir"

# The samples show only two people, so one face appears with many documents.
./gatehouse run --demo --data "$dir/data" --listen "$listen" --accept-specimens --applicant-documents 10 --json >"$dir/started.$$" 2>>"$dir/node.log" &
node=$!
trap 'kill -TERM $node 2>/dev/null || true; wait $node 2>/dev/null || true; rm -f "$dir/started.$$"' EXIT
trap 'exit 130' INT TERM
tries=0
until grep -q '^}' "$dir/started.$$" 2>/dev/null && grep -q '"address"' "$dir/started.$$"; do
	if ! kill -0 $node 2>/dev/null || [ $tries -ge 600 ]; then
		echo "the node did not start:" >&2
		cat "$dir/started.$$" >&2
		tail -n 5 "$dir/node.log" >&2
		exit 1
	fi
	tries=$((tries + 1))
	sleep 0.1
done

# value KEY FILE prints the first string with this key in a command's JSON output.
value() { sed -n "s/^ *\"$1\": \"\(.*\)\",*\$/\1/p" "$2" | head -n 1; }
server=$(value address "$dir/started.$$") ca=$(value certificate "$dir/started.$$")
code=$(value setup_code "$dir/started.$$") link=$(value demo_link "$dir/started.$$")
echo "Started a demo node at $server."
warning=$(value warning "$dir/started.$$")

# passport SEED PORTRAIT draws the specimen $dir/passport-SEED.jpg. The seed determines its invented holder.
passport() { ./gatehouse specimen --portrait "$samples/$2" --seed "$1" --camera --out "$dir/passport-$1.jpg" --json >"$dir/passport-$1.json"; }

# holder SEED prints the name and date of birth on a specimen, as two columns of a list.
holder() { echo "$(value given_names "$dir/passport-$1.json") $(value surname "$dir/passport-$1.json"),$(value iso "$dir/passport-$1.json")"; }

# branch PROFILE LABEL creates the API client of a branch.
branch() { ./gatehouse client create --profile "$dir/admin.json" --name "$2 branch" --branch "$2" --role operator --out "$dir/$1.json" --force >/dev/null; }

# verify TITLE SEED FLAG… prints the session, the decision and what led to it. Every call is for a new customer, and
# the branches take turns.
customers=0
verify() {
	customers=$((customers + 1)) seed=$2
	printf '\n%d. %s\n' $customers "$1"
	shift 2
	case $((customers % 4)) in 3) at=harbour ;; 0) at=online ;; *) at=branch ;; esac
	echo "customer $customers" | ./gatehouse session verify --profile "$dir/$at.json" --document "$dir/passport-$seed.jpg" \
		--subject-ref-file - --consent-text 2026-03 --consent-channel branch --wait 30s "$@" >"$dir/session.txt"
	# The branch is not told the reasons; compliance is.
	session=$(sed -n 's/^Session \([^:]*\):.*/\1/p' "$dir/session.txt")
	./gatehouse session get "$session" --profile "$dir/compliance.json" >"$dir/session.txt"
	outcome=$(sed -n 's/^Session [^:]*: //p' "$dir/session.txt")
	sed -nE "s/^(Session |Decision: |Not decided)/   &/p; s/^  $outcome: /     - /p" "$dir/session.txt"
}

if [ -n "$code" ]; then
	{ passport 7 obama.jpg; passport 8 obama.jpg; passport 9 obama3.jpg; } &
	drawing=$!
	passport 11 obama3.jpg
	passport 12 obama3.jpg
	./gatehouse setup --profile "$dir/admin.json" --force --server "$server" --ca "$ca" --code "$code" --organisation 'Specimen Bank' --name 'head office' >/dev/null
	branch branch Central
	branch harbour Harbour
	branch online Online
	./gatehouse client create --profile "$dir/admin.json" --name 'compliance' --role compliance --role auditor --out "$dir/compliance.json" --force >/dev/null
	wait $drawing
	cat >"$dir/invented.csv" <<END
id,type,name,birth_date,category,position
1,person,$(holder 8),sanctions,
2,person,$(holder 9),PEP,Minister of Lighthouses of Utopia
END
	./gatehouse lists import --profile "$dir/compliance.json" --name invented "$dir/invented.csv" >/dev/null
	./gatehouse lists activate --profile "$dir/compliance.json" invented >/dev/null
	echo "Set it up for 'Specimen Bank', with API clients for three branches and for compliance, and an invented screening list."

	# A suspicion follows a face into later sessions. In this order, each case has only its own reason.
	customer=$samples/obama2.jpg stranger=$samples/biden.jpg
	verify 'The branch expected another name than the passport has.' 11 --selfie "$customer" --expected-name 'Erika Mustermann'
	verify 'The holder of a specimen passport takes a selfie.' 7 --selfie "$customer"
	verify 'The customer applies again, with a passport in another name.' 12 --selfie "$customer"
	verify "Another person presents the customer's passport." 7 --selfie "$stranger"
	# These have no selfie, because both faces are known by now.
	verify 'A branch checks a passport whose holder is on a sanctions list.' 8 --kind document
	verify 'A branch checks the passport of a politically exposed person.' 9 --kind document

	./gatehouse audit prove --profile "$dir/compliance.json" 0 >/dev/null
	printf "\nThe audit log has recorded all of this. 'gatehouse audit prove' has confirmed that its signature covers the first event.\n"
	touch "$dir/filled"
elif [ ! -f "$dir/filled" ]; then
	echo "An earlier run was interrupted, so some cases are missing. To get them, delete $dir and run this again."
fi

if [ -f "$dir/online.json" ]; then
	./gatehouse session create --profile "$dir/online.json" --capture --expires-in 24h --json >"$dir/capture.json"
	printf '\nTo be the customer, with your own camera and document, open this capture link:\n\n  %s\n' "$(value url "$dir/capture.json")"
fi

[ -z "$warning" ] || printf '\nWarning: %s.\n' "$warning"
[ -z "${ONCE:-}" ] || exit 0
cat <<END

To call the API:
  curl --cacert $ca -H 'Gatehouse-Version: 3' -H "Authorization: Bearer \$(sed -n 's/.*"key": "\(.*\)".*/\1/p' $dir/branch.json)" $server/v1/sessions
Profiles (admin.json, branch.json, compliance.json), node.log and the data are in $dir. Delete it to start again.

Open the console with this link. It needs no password, and works until you press Ctrl-C:

  $link

Your browser will warn about the certificate (ERR_CERT_AUTHORITY_INVALID), because the node has issued it itself.
Choose "Advanced" and continue, or import $ca.
END
wait $node
