// Package tenantfile writes and reads a tenant export: all of one tenant's rows, keys, blobs and audit logs,
// as a tar stream that is encrypted with age. docs/spec/tenant-export.md specifies the format.
//
// [Encrypt] and [Decrypt] handle the outer layer, and [Writer] and [Reader] the tar stream inside it, so that
// the identity that decrypts a file need not be where the file is read. The stream holds keys in plaintext and
// must never be stored without encryption.
//
// Both directions work in one pass and in constant memory. The price is that a Reader returns items before it
// has seen the signed trailer: nothing that was read may take effect until Next has returned io.EOF.
package tenantfile
