// Command chart renders a packaged chart with Helm's own engine, and decodes each object strictly into Kubernetes' own type.
// It reads the values from standard input, and prints the objects as one JSON object, by KIND/NAME.
//
// Usage: chart ARCHIVE RELEASE NAMESPACE <VALUES
package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path"

	"helm.sh/helm/v3/pkg/chart/loader"
	"helm.sh/helm/v3/pkg/chartutil"
	"helm.sh/helm/v3/pkg/engine"
	"helm.sh/helm/v3/pkg/releaseutil"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/serializer"
	"k8s.io/client-go/kubernetes/scheme"
)

func main() {
	if err := run(os.Args[1:]); err != nil {
		fmt.Fprintln(os.Stderr, "chart:", err)
		os.Exit(1)
	}
}

func run(args []string) error {
	if len(args) != 3 {
		return errors.New("usage: chart ARCHIVE RELEASE NAMESPACE <VALUES")
	}
	files, err := render(args[0], chartutil.ReleaseOptions{Name: args[1], Namespace: args[2], IsInstall: true})
	if err != nil {
		return err
	}

	strict := serializer.NewCodecFactory(scheme.Scheme, serializer.EnableStrict).UniversalDeserializer()
	objects := map[string]runtime.Object{}
	for file, text := range files {
		if path.Ext(file) != ".yaml" {
			continue
		}
		for _, manifest := range releaseutil.SplitManifests(text) {
			object, kind, err := strict.Decode([]byte(manifest), nil, nil)
			if err != nil {
				return fmt.Errorf("%s: %w", file, err)
			}
			name, err := meta.NewAccessor().Name(object)
			if err != nil {
				return fmt.Errorf("%s: %w", file, err)
			}
			objects[kind.Kind+"/"+name] = object
		}
	}
	return json.NewEncoder(os.Stdout).Encode(objects)
}

// render returns the text of each template.
func render(archive string, release chartutil.ReleaseOptions) (map[string]string, error) {
	chart, err := loader.Load(archive)
	if err != nil {
		return nil, err
	}
	text, err := io.ReadAll(os.Stdin)
	if err != nil {
		return nil, err
	}
	values, err := chartutil.ReadValues(text)
	if err != nil {
		return nil, err
	}
	if values, err = chartutil.ToRenderValues(chart, values, release, nil); err != nil {
		return nil, err
	}
	return engine.Render(chart, values)
}
