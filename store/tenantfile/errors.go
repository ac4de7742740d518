package tenantfile

import "errors"

// Errors of this package, wrapped with the details.
var (
	ErrNotExport  = errors.New("the file is not a tenant export")
	ErrIdentity   = errors.New("the export is encrypted to another key: use the identity file of one of its recipients")
	ErrIncomplete = errors.New("the export is cut off or damaged: copy or download it again")
	ErrDamaged    = errors.New("the export is not valid")
	ErrVersion    = errors.New("the export is from a newer release: upgrade this program")
	ErrRecipient  = errors.New("invalid recipient")
)
