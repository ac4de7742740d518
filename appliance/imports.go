package appliance

import (
	"path/filepath"

	"gatehouse/appliance/kyc/faces"
	"gatehouse/appliance/ops/tenantmove"
)

// openImports builds the service that imports tenants.
func (n *Node) openImports() (*tenantmove.Importer, error) {
	return tenantmove.OpenImporter(tenantmove.ImporterConfig{Proposer: n.proposer, Dir: filepath.Join(n.Data, "import"), Cluster: n.raft, State: n.state,
		Keys: n.seal, Distributor: n.distributor, Blobs: n.replica, Tick: n.anchorLogs, Log: n.Log, Builtins: n.models.Builtins,
		TemplateSpace: func() (string, error) {
			spaces, err := faces.SpacesOf(n.models)()
			if err != nil {
				return "", err
			}
			return spaces[0].Model, nil
		}})
}
