package main

import (
	"bytes"
	"errors"
	"os/exec"
	"path/filepath"
	"strings"
)

// The Helm release of the container trial.
const (
	helmRelease   = "gatehouse"
	helmNamespace = "bank"
	serviceHost   = helmRelease + "." + helmNamespace + ".svc"
	peersDomain   = helmRelease + "-peers." + helmNamespace + ".svc"
)

// object is a JSON object.
type object = map[string]any

// manifests holds what the trial reads of a rendered chart.
type manifests struct {
	Config struct{ Data map[string]string } `json:"ConfigMap/gatehouse"`
	Nodes  struct {
		Spec struct{ Template podManifest }
	} `json:"StatefulSet/gatehouse"`
	Offline podManifest `json:"Pod/gatehouse-offline"`
}

type podManifest struct {
	Metadata struct{ Annotations map[string]string }
	Spec     struct {
		SecurityContext               struct{ RunAsUser, RunAsGroup, FSGroup int }
		TerminationGracePeriodSeconds int
		Containers                    [1]containerManifest
		Volumes                       []volumeManifest
	}
}

type containerManifest struct {
	Image           string
	Args            []string
	Resources       struct{ Limits struct{ CPU string } }
	SecurityContext struct{ ReadOnlyRootFilesystem, AllowPrivilegeEscalation bool }
	VolumeMounts    []struct {
		Name, MountPath string
		ReadOnly        bool
	}
	StartupProbe, LivenessProbe, ReadinessProbe probeManifest
	Lifecycle                                   struct {
		PreStop struct{ Sleep struct{ Seconds int } }
	}
}

type probeManifest struct{ HTTPGet struct{ Path string } }

type volumeManifest struct {
	Name                             string
	ConfigMap, DownwardAPI, EmptyDir *struct{}
	Secret                           *struct{ DefaultMode uint32 }
	PersistentVolumeClaim            *struct{ ClaimName string }
}

// render renders the release's chart with Helm's engine. It fails unless each object fits Kubernetes' own type exactly.
func (k *kubernetes) render(values object) (m manifests, err error) {
	archive, err := filepath.Abs(filepath.Join(k.settings.releases, "now/gatehouse-chart.tgz"))
	if err != nil {
		return m, err
	}
	var said bytes.Buffer
	cmd := exec.CommandContext(k.ctx, "go", "run", "-C", "cmd/interop", "./chart", archive, helmRelease, helmNamespace)
	cmd.Stdin, cmd.Stderr = strings.NewReader(encode(values)), &said
	out, err := cmd.Output()
	if err != nil {
		return m, errors.Join(err, errors.New(said.String()))
	}
	return decode[manifests](string(out)), nil
}
