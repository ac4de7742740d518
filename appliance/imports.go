package appliance

import (
	"path/filepath"

	"gatehouse/appliance/kyc/facesearch"
	"gatehouse/appliance/ops/tenantimport"
)

// openImports builds the service that imports tenants.
func (n *Node) openImports() (*tenantimport.Service, error) {
	return tenantimport.Open(tenantimport.Config{Proposer: n.proposer, Dir: filepath.Join(n.Data, "import"), Cluster: n.raft, State: n.state, Keys: n.seal,
		Distributor: n.distributor, Blobs: n.replica, Tick: n.anchorLogs, Log: n.Log, Builtins: n.models.Builtins,
		TemplateSpace: func() (string, error) {
			spaces, err := facesearch.SpacesOf(n.models)()
			if err != nil {
				return "", err
			}
			return spaces[0].Model, nil
		}})
}
