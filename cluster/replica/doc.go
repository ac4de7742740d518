// Package replica replicates blobs between nodes. Put returns once a blob is durable here and on one other
// node. Open fetches a blob that is missing or damaged here. Run copies every blob that the state references
// to this node, and Scrub looks for bit rot.
//
// The package must never report two copies before both are durable, keep bytes that do not hash to their
// name, or delete a blob that the state may reference.
package replica
