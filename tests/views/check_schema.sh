#!/bin/sh
# The dashboards against the types of Grafana's own npm package: misspelt keys, wrong types, options that a
# panel does not have. check_schema.sh SOURCE-DIR BUILD-DIR
set -eu
source=$(cd "$1" && pwd)
mkdir -p "$2/grafana-schema"
cd "$2/grafana-schema"
command -v npm >/dev/null || {
    echo "npm is missing: install Node.js 26" >&2
    exit 1
}
[ -f package.json ] || echo '{"private": true}' >package.json
[ -d node_modules/.bin ] || npm install --ignore-scripts --no-audit --no-fund --save-exact \
    @grafana/schema@11.6.0 ts-json-schema-generator@2.4.0 ajv-cli@5.0.0
cp "$source/tests/views/dashboard_file.ts" .
cat >tsconfig.json <<'TEXT'
{"compilerOptions": {"module": "ESNext", "moduleResolution": "bundler", "skipLibCheck": true,
  "strict": true, "types": []}, "files": ["dashboard_file.ts"]}
TEXT
node_modules/.bin/ts-json-schema-generator --path dashboard_file.ts --tsconfig tsconfig.json \
    --type DashboardFile --expose none --out schema.json
node_modules/.bin/ajv validate --strict=false --errors=text -s schema.json \
    -d "$source/etc/grafana/dashboards/*.json"
