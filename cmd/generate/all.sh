#!/bin/sh
# Regenerates the code and pages that derive from the definitions of the API and the commands, and bundles the scripts.
set -eu
oapi() { (cd appliance/api && go run github.com/oapi-codegen/oapi-codegen/v2/cmd/oapi-codegen@v2.8.2 -config "$1" openapi.yaml); }
bundle() { go run github.com/evanw/esbuild/cmd/esbuild@v0.28.2 --bundle --log-level=warning "$@"; }

go run ./cmd/generate/commands
oapi codegen.yaml
oapi ../web/rest/codegen.yaml
go run ./cmd/generate/api code
go run ./cmd/generate/api page

site=cmd/generate/manual/site
journey=appliance/web/capture/journey
bundle --minify --format=esm --target=es2022 ui/script/console.ts --outfile=ui/console.js
bundle --minify --format=iife --target=es2020 $site/search.ts $site/page.ts --outdir=$site
bundle --minify --format=esm --target=es2020 ui/capture/script/main.ts --outfile=ui/capture/capture.js
bundle --minify --format=iife --target=es2020 ui/capture/script/worker.ts --outfile=ui/capture/worker.js
bundle --minify --format=iife --target=es2020 --global-name=Gatehouse ui/capture/script/embed.ts --outfile=ui/capture/embed.js
bundle --format=iife --target=es2022 ui/verifier/script/page.ts ui/verifier/script/worker.ts --outdir=ui/verifier
bundle --minify --format=iife --target=es2022 $journey/camera.ts --outfile=$journey/camera.js

go run ./cmd/gatehouse/reference
go run ./cmd/eval summary
