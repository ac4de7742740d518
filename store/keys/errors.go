package keys

import "errors"

// Errors of this package, wrapped with the file, slot or name concerned.
var (
	// Errors about whether the store is sealed.
	ErrSealed    = errors.New("sealed: unseal the node, then try again")
	ErrNotSealed = errors.New("is not sealed: nothing to unseal")
	ErrTooSoon   = errors.New("too soon after a failed attempt to unseal")

	// ErrLocked means that a tenant's secret is not in memory. It also matches ErrSealed, so test for it first.
	ErrLocked error = lockedError{}

	// Errors about the secrets given to unseal.
	ErrWrongPassphrase = errors.New("does not match any passphrase slot: check the keyboard layout and try again")
	ErrWeakPassphrase  = errors.New("passphrase must have 15 to 1024 characters")
	ErrWrongShare      = errors.New("the shares are undamaged but do not belong together: enter all of them again")
	ErrDamagedShare    = errors.New("the share is mistyped or damaged: compare it with the original")
	ErrSameShare       = errors.New("this share was already entered: enter another one")
	ErrUnknownSlot     = errors.New("belongs to a slot that this node does not have: look for the current one")
	ErrDamagedFile     = errors.New("is not an intact key file: restore it from its copy, or use another slot")
	ErrNoSlot          = errors.New("there is no slot of this kind: unseal the node in another way")

	// Errors about slots.
	ErrLastSlot = errors.New("no other slot of its own would unseal the node")
	ErrShares   = errors.New("needs 2 ≤ threshold ≤ shares ≤ 255")
	ErrLimit    = errors.New("is over its limit")

	// Errors about HSM slots.
	ErrManagedLabel = errors.New("labels that start with " + ManagedKeyPrefix + " are reserved: name another key, or none")
	ErrOtherToken   = errors.New("which is not the configured one: correct --hsm-token, or remove the slot")
	ErrHSMResult    = errors.New("does not decrypt what it has encrypted: check the HSM")

	// Errors about the audit log's signing keys.
	ErrOverlap      = errors.New("is still in use beside the active signing key: retire it first")
	ErrActive       = errors.New("is the active signing key: rotate it first")
	ErrNoSigningKey = errors.New("there is no such signing key")
	ErrRetired      = errors.New("signing key was retired: use the current signing keys")

	// Errors about key-ring changes and hand-overs.
	ErrChecksum  = errors.New("is not the committed file: its SHA-256 differs")
	ErrNotNewer  = errors.New("is not newer than the current key-ring")
	ErrNotStaged = errors.New("is not staged on this node: fetch it from another node")

	// Errors about key files.
	ErrExists      = errors.New("exists already and is not overwritten")
	ErrCluster     = errors.New("belongs to another cluster: use that cluster's data directory")
	ErrPermissions = errors.New("can be read by other users: run chmod 600 on it, and treat its keys as compromised")
	ErrFormat      = errors.New("is not in a format that this version reads")

	// Errors about encrypted records.
	ErrName       = errors.New("is not a usable name")
	ErrAltered    = errors.New("cannot be decrypted here: it was altered or moved")
	ErrWrongKey   = errors.New("was encrypted with another key")
	ErrUnknownKey = errors.New("needs a key that this node's key-ring does not have: update the key-ring")
	ErrErased     = errors.New("erased: its key was destroyed, and it cannot be recovered")
)
