package main

import "strings"

// commandLine is one case. The files that prepare makes lie in the folder where it
// runs.
type commandLine struct {
	words string
	// Why ours prints or does something else; empty: it may not.
	instead string
}

const (
	clearer   = "ours says what is wrong with the file"
	once      = "Go's prints the error twice, ours once"
	harmless  = "Go's panics"
	undone    = "Go's leaves half a folder behind"
	unknown   = "an unknown command or argument is an error"
	product   = "ours adds the version of etcd++"
	reference = "ours prints a help text of its own words"
)

var commandLines = parseLines(`
version | ` + product + `
version extra | ` + unknown + `
snapshot | ` + reference + `
snapshot bogus | ` + unknown + `
bogus | ` + once + `
--bogus version | ` + once + `
hashkv | ` + once + `
hashkv go.db
hashkv go.db -w json
hashkv go.db -w fields
hashkv go.db -w table
hashkv go.db -w protobuf
hashkv go.db -w bogus
hashkv go.db --rev 250
hashkv go.db --rev=250 --write-out=json
hashkv go.db --rev 2
hashkv go.db --rev 100000
hashkv go.db --rev x | ` + once + `
hashkv ours.db -w json
hashkv nofile
hashkv text.db | ` + harmless + `
snapshot status | ` + reference + `
snapshot status go.db
snapshot status go.db extra
snapshot status go.db -w json
snapshot status go.db -w fields
snapshot status go.db -w table
snapshot status go.db -w protobuf
snapshot status go.db -w bogus
snap stat go.db
snapshot status ours.db -w json
snapshot status ours.db -w table
snapshot status nofile
snapshot status text.db | ` + clearer + `
snapshot status empty.db | ` + clearer + `
snapshot status short.db | ` + harmless + `
snapshot status data/member/snap/db -w json
snapshot restore
snapshot restore go.db
snapshot restore ours.db --data-dir r
snapshot restore go.db --data-dir r --name a --initial-cluster a=http://127.0.0.1:1 --initial-advertise-peer-urls http://127.0.0.1:1
snapshot restore go.db --data-dir r --name a --initial-cluster a=http://127.0.0.1:1,b=http://127.0.0.1:2,c=http://127.0.0.1:3 --initial-advertise-peer-urls http://127.0.0.1:1 --initial-cluster-token t
snapshot restore go.db --data-dir r --wal-dir w
snapshot restore go.db --data-dir r --bump-revision 1000 --mark-compacted
snapshot restore go.db --data-dir r --bump-revision 1000
snapshot restore go.db --data-dir r --mark-compacted
snapshot restore go.db --data-dir r --bump-revision x | ` + once + `
snapshot restore go.db --data-dir data
snapshot restore go.db --data-dir r --wal-dir data
snapshot restore go.db --data-dir r --name b
snapshot restore go.db --data-dir r --initial-advertise-peer-urls http://127.0.0.1:9
snapshot restore go.db --data-dir r --initial-advertise-peer-urls http://localhost
snapshot restore go.db --data-dir r --initial-cluster default=http://a:1/x
snapshot restore nofile --data-dir r | ` + undone + `
snapshot restore changed.db --data-dir r | ` + undone + `
snapshot restore changed.db --data-dir r --skip-hash-check
snapshot restore short.db --data-dir r | ` + undone + `
snapshot restore data/member/snap/db --data-dir r | ` + undone + `
snapshot restore data/member/snap/db --data-dir r --skip-hash-check | ours warns that the WAL may have later writes
defrag | ` + once + `
defrag --data-dir data
defrag --data-dir nodir
migrate | ` + once + `
migrate --data-dir data | ` + once + `
migrate --data-dir data --target-version 3.7
migrate --data-dir data --target-version 3.6 | ours warns of the cluster's version
migrate --data-dir data --target-version 3.5 | ours warns of the cluster's version
migrate --data-dir data --target-version 3.8
migrate --data-dir data --target-version 3.8 --force
migrate --data-dir data --target-version 4.0
migrate --data-dir data --target-version 3
migrate --data-dir data --target-version a.b
migrate --data-dir data --target-version 3.4
migrate --data-dir nodir --target-version 3.6
completion | ` + once + `
completion foo | ` + once + `
`)

func parseLines(text string) []commandLine {
	var lines []commandLine
	for line := range strings.Lines(strings.TrimSpace(text)) {
		words, instead, _ := strings.Cut(strings.TrimSpace(line), " | ")
		lines = append(lines, commandLine{words, instead})
	}
	return lines
}
