package chiprelay

// Pairing is a node's answer to a pairing code, for the program at a counter's reader (cmd/gatehouse-reader).
type Pairing struct {
	Credential string `json:"credential"`
	Teller     string `json:"teller"` // the display name
}

// Request tells that program whether its teller wants a chip read now.
type Request struct {
	Read bool   `json:"read"`
	CAN  string `json:"can,omitempty"` // if the teller has typed one
}
