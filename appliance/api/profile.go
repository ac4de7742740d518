package api

// Profile is the content of a profile file: a node's address and the credential to call it with. The command
// line reads and writes it, and the console offers it as a download.
type Profile struct {
	Server string `json:"server"`        // https://host:port
	CA     string `json:"ca"`            // PEM
	Key    string `json:"key,omitempty"` // API key
	// Nodes lists the cluster's nodes, which are tried if Server does not respond.
	Nodes []ProfileNode `json:"nodes,omitempty"`
}

// ProfileNode is a node that a client can fail over to.
type ProfileNode struct {
	Server      string `json:"server"`
	Certificate string `json:"certificate"` // PEM
}
