module github.com/osanderson/brainpool

go 1.26.0
