package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

// published pins models that no package carries, so that they come from a folder or from their makers.
type published struct {
	Package string `json:"package"`
	Version string `json:"version"`
	makers
	Files []lockedFile `json:"files"`
	// Own lists the repository's files that ship with the models: their licence.
	Own []ownFile `json:"own"`
	// Fallback is the repository's file that says what replaces the models. Without one, a build needs them.
	Fallback string `json:"fallback,omitempty"`
}

func (p *published) check() error {
	if p.Package == "" || p.Version == "" || p.URL == "" || !filepath.IsLocal(p.Folder) || p.Fallback != "" && !filepath.IsLocal(p.Fallback) {
		return fmt.Errorf("published %q: package, version, url and folder are needed", p.Package)
	}
	for i := range p.Files {
		f := &p.Files[i]
		if f.Path != filepath.Base(f.Path) {
			return fmt.Errorf("%s: %q is not a file name", p.Package, f.Path)
		}
		if err := f.check(); err != nil {
			return fmt.Errorf("%s: %s: %w", p.Package, f.Path, err)
		}
	}
	return checkOwn(p.Own)
}

// errUnavailable means that the build must do without the makers' files.
var errUnavailable = errors.New("the makers' files are not available")

// noDownload is the value of --models-url that forbids the download.
const noDownload = "off"

// A build without a network must not be held up: the server has answerTimeout to answer, unless the build cannot do
// without the file, and downloadTimeout to send it.
const (
	answerTimeout   = 4 * time.Second
	downloadTimeout = 5 * time.Minute
)

// modelSource says where to look for models that their makers publish.
type modelSource struct {
	folder  string // empty for none
	url     string // replaces the makers' address; noDownload for none
	patient bool
	cache   cache
}

// load returns the verified contents of the files, in the lock's order. The error wraps errUnavailable if a
// file cannot be obtained. A file on disk that does not match the lock is a different error, which stops the
// build.
func (s modelSource) load(ctx context.Context, m makers, files []lockedFile) ([][]byte, error) {
	s.url = cmp.Or(s.url, m.URL)
	var all [][]byte
	for i := range files {
		f := &files[i]
		b, err := s.read(m.Folder, f)
		if errors.Is(err, fs.ErrNotExist) {
			b, err = s.download(ctx, f)
		}
		if err != nil {
			return nil, err
		}
		all = append(all, b)
	}
	return all, nil
}

// read looks for a file in the folder, then among earlier downloads.
func (s modelSource) read(subfolder string, f *lockedFile) ([]byte, error) {
	var paths []string
	if s.folder != "" {
		paths = append(paths, filepath.Join(s.folder, subfolder, f.Path), filepath.Join(s.folder, f.Path))
	}
	for _, path := range append(paths, filepath.Join(s.cache.dir, f.SHA256)) {
		b, err := readAtMost(path, f.Bytes)
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err == nil {
			err = checkContents(path, b, f.Bytes, f.SHA256)
		}
		if err != nil {
			return nil, fmt.Errorf("%w; replace it with the makers' file, or delete it", err)
		}
		return b, nil
	}
	return nil, fs.ErrNotExist
}

// download tries the URL once, and keeps the file in the cache. Wrong contents count as
// a failed download, since a proxy may answer with a page of its own.
func (s modelSource) download(ctx context.Context, f *lockedFile) ([]byte, error) {
	if s.url == noDownload {
		return nil, fmt.Errorf("%w (not in MODELS=%s, download is off)", errUnavailable, s.folder)
	}
	wait := answerTimeout
	if s.patient {
		wait = downloadTimeout
	}
	b, err := httpGet(ctx, strings.TrimSuffix(s.url, "/")+"/"+f.Path, f.Bytes, wait)
	if ctx.Err() != nil {
		return nil, ctx.Err()
	}
	if err == nil && sha(b) != f.SHA256 {
		err = fmt.Errorf("%s %w", f.Path, errChanged)
	}
	if err != nil {
		return nil, fmt.Errorf("%w (not in MODELS=%s, download failed: %v)", errUnavailable, s.folder, err)
	}
	return b, writeFile(filepath.Join(s.cache.dir, f.SHA256), b)
}

// httpGet returns the body at url, cut off one byte after limit.
func httpGet(ctx context.Context, url string, limit int64, wait time.Duration) ([]byte, error) {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return nil, err
	}
	silence := time.AfterFunc(wait, func() { cancel(fmt.Errorf("no answer in %v", wait)) })
	resp, err := (&http.Client{Timeout: downloadTimeout}).Do(req)
	silence.Stop()
	if err != nil {
		return nil, errors.Unwrap(err) // without the URL, which would fill the line
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("HTTP status %d", resp.StatusCode)
	}
	return io.ReadAll(io.LimitReader(resp.Body, limit+1))
}

// resolvePublished decides which pack is built. It adds the published models to the lock as artefacts that need no
// fetching. For those that are not available it selects their fallback. root is the lock's folder.
func (l *lock) resolvePublished(ctx context.Context, s modelSource, root string) error {
	for _, p := range l.Published {
		s.patient = p.Fallback == ""
		contents, err := s.load(ctx, p.makers, p.Files)
		switch {
		case err == nil:
			l.Artefacts = append(l.Artefacts, artefact{Package: p.Package, Version: p.Version, Files: p.Files, contents: contents})
			l.Own = append(l.Own, p.Own...)
			for i := range l.Artefacts {
				a := &l.Artefacts[i]
				a.Files = slices.DeleteFunc(a.Files, func(f lockedFile) bool { return f.Replaces == p.Package })
			}
		case !errors.Is(err, errUnavailable):
			return err
		case p.Fallback == "":
			return fmt.Errorf("%s: %w; put %s/%s into the folder %s of MODELS", p.Package, err, p.URL, p.Files[0].Path, p.Folder)
		default:
			f, readErr := readFallback(filepath.Join(root, p.Fallback))
			if readErr != nil {
				return readErr
			}
			l.substitutes = append(l.substitutes, substitute{makers: p.makers, files: p.Files, instead: f.Description, cause: err})
			l.fallbacks = append(l.fallbacks, f)
		}
	}
	return nil
}
