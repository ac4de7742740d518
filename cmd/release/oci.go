package main

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"strings"
)

// The media types of the OCI Image Format Specification 1.1.
const (
	indexType    = "application/vnd.oci.image.index.v1+json"
	manifestType = "application/vnd.oci.image.manifest.v1+json"
	configType   = "application/vnd.oci.image.config.v1+json"
	layerType    = "application/vnd.oci.image.layer.v1.tar+gzip"
)

// containerConfig says how a container of the image starts.
type containerConfig struct {
	User                 string
	Entrypoint, Cmd, Env []string
	WorkingDir           string
	Labels               map[string]string
}

// descriptor refers to a blob.
type descriptor struct {
	MediaType   string            `json:"mediaType"`
	Digest      string            `json:"digest"`
	Size        int               `json:"size"`
	Annotations map[string]string `json:"annotations,omitempty"`
}

func (d descriptor) path() string { return "blobs/" + strings.Replace(d.Digest, ":", "/", 1) }

// object is a JSON object. Its members are written in sorted order.
type object map[string]any

// layOut returns the OCI image layout of an image for Linux on amd64.
func layOut(repository, tag string, config containerConfig, layers ...tree) (tree, error) {
	layout := tree{"oci-layout": plainFile(marshal(object{"imageLayoutVersion": "1.0.0"}))}
	addBlob := func(mediaType string, data []byte) descriptor {
		d := descriptor{MediaType: mediaType, Digest: fmt.Sprintf("sha256:%x", sha256.Sum256(data)), Size: len(data)}
		layout[d.path()] = plainFile(data)
		return d
	}

	var layerBlobs []descriptor
	var diffIDs, layerPaths []string
	for _, layer := range layers {
		uncompressed := sha256.New()
		data, err := layer.compress(uncompressed)
		if err != nil {
			return nil, err
		}
		blob := addBlob(layerType, data)
		layerBlobs = append(layerBlobs, blob)
		layerPaths = append(layerPaths, blob.path())
		diffIDs = append(diffIDs, fmt.Sprintf("sha256:%x", uncompressed.Sum(nil)))
	}

	rootfs := object{"type": "layers", "diff_ids": diffIDs}
	configBlob := addBlob(configType, marshal(object{"architecture": "amd64", "os": "linux", "config": config, "rootfs": rootfs}))
	manifest := addBlob(manifestType, marshal(object{"schemaVersion": 2, "mediaType": manifestType, "config": configBlob, "layers": layerBlobs}))

	name := repository + ":" + tag
	manifest.Annotations = map[string]string{"org.opencontainers.image.ref.name": tag, "io.containerd.image.name": name}
	layout["index.json"] = plainFile(marshal(object{"schemaVersion": 2, "mediaType": indexType, "manifests": []descriptor{manifest}}))
	// Unless Docker keeps its images in containerd, 'docker load' reads only this file.
	layout["manifest.json"] = plainFile(marshal([]object{{"Config": configBlob.path(), "RepoTags": []string{name}, "Layers": layerPaths}}))
	return layout, nil
}

func marshal(v any) []byte {
	data, err := json.Marshal(v)
	if err != nil {
		panic(err) // it is given only strings and numbers
	}
	return data
}
