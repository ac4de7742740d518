package installer

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"gatehouse/store/keys"
)

// Node describes a node that already exists in a data directory, from a manual start or an earlier
// installation. The settings that the node has stored need not be configured again.
type Node struct {
	Cluster string `json:"cluster"`
	Peer    string `json:"peer"`
	Name    string `json:"name"`
	// KeyFiles are the paths of the key files that unseal it.
	KeyFiles []string `json:"-"`
}

// ReadNode reads the node in a data directory. It returns nil if there is none.
func (l Layout) ReadNode(data string) (*Node, error) {
	dir := l.path(data)
	b, err := os.ReadFile(filepath.Join(dir, "node.json"))
	if errors.Is(err, fs.ErrNotExist) { // a standby's file has the same fields, and its keys are kept as a node's
		b, err = os.ReadFile(filepath.Join(dir, "standby.json"))
	}
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	n := &Node{}
	if err := json.Unmarshal(b, n); err != nil {
		return nil, fmt.Errorf("%s/node.json: %w", dir, err)
	}
	store, err := keys.Open(dir, n.Cluster)
	if errors.Is(err, fs.ErrNotExist) { // the node's first start was interrupted
		return n, nil
	}
	if err != nil {
		return nil, err
	}
	for _, s := range store.Status().Slots {
		if s.Kind == keys.File {
			n.KeyFiles = append(n.KeyFiles, s.Path)
		}
	}
	return n, nil
}

// MovedKeyFile returns the new path of the node's key file if the file was moved along with the data
// directory. By default the key file is beside that directory. If it was not moved, MovedKeyFile returns "".
func (l Layout) MovedKeyFile(n *Node, data string) string {
	for _, f := range n.KeyFiles {
		if _, err := os.Stat(l.path(f)); err == nil {
			return ""
		}
	}
	beside := data + ".seal"
	if _, err := os.Stat(l.path(beside)); err != nil {
		return ""
	}
	return beside
}
