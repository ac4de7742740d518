// Package blob stores encrypted objects on this node's disk. Each file is named by the SHA-256 of
// its stored bytes, so sha256sum can detect corruption.
//
// An object is a header (format 1, store/FORMAT.md) followed by DARE 2.0 packages of 64 KiB. Its
// key is derived from its owner's key, a random salt and the whole header, so it cannot be read
// under another tenant, subject, id or class.
//
// The package must never return an unauthenticated byte, give an object its name before it is
// durable, or leave a partial object behind.
package blob
