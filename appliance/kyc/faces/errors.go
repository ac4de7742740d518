package faces

import "errors"

// Errors of this package.
var (
	// ErrLoading means that the galleries are incomplete. A partial gallery is never searched.
	ErrLoading = errors.New("the gallery is being loaded")
	// ErrBusy means that another gallery task is running.
	ErrBusy = errors.New("the gallery or its HNSW index is being built: wait until it is finished")

	errRemoved  = errors.New("the template is no longer enrolled")
	errSnapshot = errors.New("the snapshot cannot be used")
)
