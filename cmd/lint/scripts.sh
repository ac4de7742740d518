#!/bin/sh
# Lints all TypeScript and Python files, and type-checks those that are not tests. It also runs TypeScript's unit tests. The files in
# exempt.txt are skipped. The pinned tools are installed into build/lint when a file needs them.
set -eu
here=cmd/lint
tools=$PWD/build/lint

files() {
	git ls-files --cached --others --exclude-standard -- "$@" | grep -vxFf $here/exempt.txt | while read -r f; do [ ! -e "$f" ] || echo "$f"; done
}
sources() { printf '%s\n' "$@" | grep -vE '(^|/)(tests?/|test_[^/]*$|conftest\.py$)|[._](test|spec)\.[a-z]+$' || true; }
# stale reports whether the tools in folder $1 were not installed from the file $2.
stale() { ! cmp -s "$here/$2" "$tools/$1/installed"; }

python=$(files '*.py' '*.pyi')
if [ -n "$python" ]; then
	if stale python requirements.txt; then
		rm -rf "$tools/python"
		python3 -m pip install --quiet --disable-pip-version-check --target "$tools/python" -r $here/requirements.txt
		cp $here/requirements.txt "$tools/python/installed"
	fi
	"$tools/python/bin/ruff" check --quiet --no-cache $python
	# One at a time, because scripts in different folders may have the same name.
	for f in $(sources $python); do
		PYTHONPATH="$tools/python" python3 -m mypy --strict --follow-imports=silent --ignore-missing-imports --no-error-summary --cache-dir "$tools/mypy" "$f"
	done
fi

typescript=$(files '*.ts' '*.tsx' '*.mts')
if [ -n "$typescript" ]; then
	if stale node package-lock.json; then
		mkdir -p "$tools/node"
		: >"$tools/go.mod" # npm packages contain Go files, which ./... must not find
		cp $here/package.json $here/package-lock.json "$tools/node"
		(cd "$tools/node" && npm ci --silent --ignore-scripts --no-audit --no-fund && cp package-lock.json installed)
	fi
	cp $here/eslint.config.mjs "$tools/node"
	"$tools/node/node_modules/.bin/eslint" --config "$tools/node/eslint.config.mjs" --max-warnings 0 $typescript
	checked=$(sources $typescript)
	if [ -n "$checked" ] && ! "$tools/node/node_modules/.bin/tsc" --noEmit --strict --pretty false --skipLibCheck --target es2022 --module esnext \
		--moduleResolution bundler --allowImportingTsExtensions $checked >"$tools/tsc.txt"; then
		# tsc also reports the exempt files that a new one imports. Indented lines continue an error.
		awk -F'(' 'NR == FNR { exempt[$0]; next } !/^ / { skip = $1 in exempt } !skip { print; failed = 1 } END { exit failed || !FNR }' $here/exempt.txt "$tools/tsc.txt"
	fi
	tests=$(files '*.test.ts')
	if [ -n "$tests" ]; then
		rm -rf "$tools/tests"
		"$tools/node/node_modules/.bin/tsc" --noCheck --target es2022 --module commonjs --outDir "$tools/tests" $tests
		node --test --test-reporter=dot $(find "$tools/tests" -name '*.test.js')
	fi
fi
