// Package faces holds each tenant's face galleries. Service has the use cases: 1:N search, the blocklist, a customer's
// face on file, and rebuilding and verifying a gallery. Manager keeps the galleries in sync with the state, searches them,
// and saves snapshots of them for the next start. See DESIGN.md.
//
// The templates in the state are the source of truth: a gallery must never hold a template that the state
// lacks. No search crosses tenants. A sealed node has no gallery in memory.
package faces
