package main

import (
	"strings"
	"time"
)

// commandLine is what both tools are given.
type commandLine struct {
	words     string // single quotes keep spaces; $LEASE is the lease granted last, $FIXED one that is there
	stdin     string
	env       []string
	interrupt time.Duration // after which Ctrl-C comes
	bare      bool          // without --endpoints
	namesOnly bool          // a help text, of which only names count
	instead   string        // why ours does something else
}

const (
	refusedFirst = "ours refuses a format that the command lacks before it sends anything"
	moreCommands = "ours has more commands"
	surplus      = "ours refuses input that Go's tool ignores"
)

// Lines that begin with '*' are run in every format, those with '+' also with --hex. With '!' the
// table is left out: Go's tool refuses it after it has made the change.
var script = `
put a 1
put a 2
*! put a 3 --prev-kv
put b 'two words'
put a/b/c x
put 'line
break' 'tab	 <&> ä'
put empty ''
+ get a
* get a --keys-only
+ get a --prefix
* get '' --prefix
* get '' --from-key
* get a c
* get nothing
get a --print-value-only
get a --prefix --print-value-only
get a --prefix --limit 1 -w json
get a --prefix --limit 1 -w fields
get a --prefix --count-only -w fields
get a --rev 2
get a --rev 3 -w json
get a --consistency s
get a --consistency=l
get a --consistency x
get a --prefix --order DESCEND
get a --prefix --order descend --sort-by key
get a --prefix --sort-by create --order ASCEND
get a --prefix --sort-by modify
get a --prefix --sort-by value --order descend
get a --prefix --sort-by version
get a --order up
get a --sort-by size
get a --prefix --min-mod-rev 4
get a --prefix --max-mod-rev 4
get a --prefix --min-create-rev 3
get a --prefix --max-create-rev 3
get a --min-create-rev 3 --max-create-rev 1
get a --min-mod-rev 3 --max-mod-rev 1
get a --prefix --stream
get a --prefix --stream -w json
get
get a b --prefix
get a --prefix --from-key
get a --keys-only --count-only
get a --rev 100000
get a b c
endpoint health host
put
put k
put k v --lease zz
put k v --lease 1234
put k v --ignore-value
put nokey --ignore-value
put nokey v --ignore-lease
put '' v
put a --ignore-value --prev-kv
put -- -k -v
get -- -k
del -- -k
*! del b --prev-kv
*! del a/b --prefix --prev-kv
del nothing
del
del a b c
del a b --prefix
del a --prefix --from-key
put r1 1
put r2 2
del r1 r3 --range
gett a
le list
compact
--bogus get a
get --bogus
get a --limit x
get a --command-timeout 5
get a --command-timeout
get a -x
get a -w
get a -w bogus
get a --hex=maybe
put r3 3 --command-timeout 1m30s
compaction 3
compaction 3
compaction x
compaction
compaction 100000
get a --rev 2
compaction 5 --physical
lease grant 1000
lease revoke $LEASE
* lease timetolive $FIXED
* lease timetolive $FIXED --keys
put leased v --lease $FIXED
+ get leased
* lease timetolive $FIXED --keys
lease timetolive $FIXED --keys -w json --hex
lease timetolive $FIXED -w fields --hex
* lease list
* lease keep-alive --once $FIXED
lease revoke $FIXED
lease revoke $FIXED
lease revoke 1 -w json
* lease timetolive 1
lease keep-alive 1
lease keep-alive --once 1
lease keep-alive
lease grant
lease grant x
lease grant 99999999999
lease revoke zz
lease revoke
lease timetolive
lease timetolive zz
+ member list
member list --consistency s
member add
member add n1
member add n1 http://127.0.0.1:1
member add n1 --peer-urls foo
member add n1 --peer-urls http://a
member remove
member remove zz
member remove 1
member remove 1 2
member update 1
member update 1 --peer-urls http://127.0.0.1:1
member promote 1
member promote
* alarm list
* alarm disarm
alarm disarm x
alarm list x
+ endpoint status
* endpoint health
* endpoint hashkv
endpoint hashkv --rev 12
endpoint hashkv --rev 100000
endpoint health --cluster
endpoint status --cluster
defrag
defrag --cluster
move-leader
move-leader zz
move-leader 1
downgrade validate
downgrade validate 3.6 x
downgrade validate ''
downgrade validate 3.3
downgrade validate 3.6
downgrade validate 3.6 -w json
downgrade enable 3.1
downgrade cancel
downgrade cancel x
snapshot save s.db
snapshot save
snapshot save no/such/folder/s.db
user add alice:secret
*! user add bob:secret
user add bob:secret
user add :secret
user add carol --new-user-password x
user add dave --no-password
user add
* user list
user list x
* user get alice
user get alice --detail
user get nobody
user get
role add r1
role add r1
role add
role grant-permission r1 read foo
role grant-permission r1 write a z
role grant-permission r1 readwrite pfx --prefix
role grant-permission r1 READ k --from-key
role grant-permission r1 read '' --prefix
role grant-permission r1 bogus foo
role grant-permission r1 read
role grant-permission r1 read a z --prefix
role grant-permission r1 read a z --from-key
role grant-permission r1 read a --prefix --from-key
role grant-permission none read a
* role get r1
role get none
role get
* role list
role list x
role revoke-permission r1 foo
role revoke-permission r1 a z
role revoke-permission r1 k --from-key
role revoke-permission r1 none
role revoke-permission r1
user grant-role alice r1
user grant-role alice none
user grant-role alice
* user get alice
user get alice --detail
user revoke-role alice r1
user revoke-role alice r1
user revoke-role alice
user passwd alice --interactive=false
user passwd
user delete bob
user delete bob
user delete
role delete r1
role delete r1
role delete
* auth status
auth status x
auth enable x
auth disable x
auth disable
auth enable
user add root:top
auth enable
get a
get a --user root:top
get a --user root --password top
get a --user root:wrong
get a --user alice:secret
endpoint health --user alice:secret
endpoint health
auth status --user root:top
put a v --user nobody:x
auth disable --user root:top
get a --user root:top
version
--user
get a --cert ''
get a --cert /nope.pem
get a --cert /nope.pem --key /nope.key
get a --cacert /nope.pem
get a --max-recv-bytes 5 --max-request-bytes 10
put key 12345678901234567890 --max-request-bytes 10
get a --max-recv-bytes 5
lock
elect
elect a
elect a b -l
check perf --load foo
make-mirror
make-mirror a b
completion
completion foo
txn x
`

var txns = []string{
	"\n\n\n",
	"version(\"a\") > \"0\"\n\nget a\nput t 'v w'\ndel b\n\nget b\n\n",
	"ver(\"none\") = \"1\"\n\nput t no\n\nput t \"yes\\n\"\nget t\ndel t --prev-kv\n\n",
	"mod(\"a\") != \"0\"\nc(\"a\") < \"99999\"\nval(\"a\") = `3`\n\nget --prefix a --keys-only\n\n\n",
}

var brokenTxns = []string{
	"", "\n", "\n\n", "mod\n\n\n\n", "mod(k) = \"1\"\n\n\n\n", "foo(\"k\") = \"1\"\n\n\n\n",
	"mod(\"k\") = \"x\"\n\n\n\n", "\nget\n\n\n", "\nput d 1\nput d 2\n\n\n",
}

func allLines() []commandLine {
	var lines []commandLine
	for _, words := range strings.Split(strings.ReplaceAll(script, "line\nbreak", "line\x00break"), "\n") {
		words = strings.ReplaceAll(words, "\x00", "\n")
		if words != "" {
			lines = append(lines, inFormats(words)...)
		}
	}
	for _, input := range txns {
		for _, line := range inFormats("+! txn") {
			line.stdin = input
			lines = append(lines, line)
		}
	}
	for _, input := range brokenTxns {
		lines = append(lines, commandLine{words: "txn", stdin: input})
	}
	lines = append(lines, withInput()...)
	lines = append(lines, watches()...)
	lines = append(lines, helpTexts()...)
	lines = append(lines, claims()...)
	for i := range lines {
		if lines[i].instead == "" {
			lines[i].instead = known[lines[i].words]
		}
	}
	return lines
}

// inFormats repeats a line that is marked so with each --write-out.
func inFormats(words string) []commandLine {
	mark, rest, _ := strings.Cut(words, " ")
	if strings.Trim(mark, "*+!") != "" || mark == "" {
		return []commandLine{{words: words}}
	}
	var lines []commandLine
	for _, format := range []string{"simple", "json", "fields", "protobuf", "table"} {
		if format == "table" && strings.Contains(mark, "!") {
			continue
		}
		lines = append(lines, commandLine{words: rest + " -w " + format})
		if mark[0] == '+' {
			lines = append(lines, commandLine{words: rest + " --hex -w " + format})
		}
	}
	return lines
}

func withInput() []commandLine {
	return []commandLine{
		{words: "put piped", stdin: "from\nstdin\n"},
		{words: "get piped"},
		{words: "txn -i", stdin: "\nget piped\n\n\n"},
		{words: "txn", stdin: "\nget piped\n", instead: "ours accepts the end after a complete line"},
		{words: "txn", stdin: "\nget piped", instead: "ours explains the error EOF"},
		{words: "txn", stdin: "\nget piped\n\n\nget a\n", instead: surplus},
		{words: "txn", stdin: "\n\nget piped\n\n", instead: surplus},
		{words: "txn", stdin: "mod(\"a\") > \"0\" x\n\n\n\n", instead: surplus},
		{words: "get a", env: []string{"ETCDCTL_WRITE_OUT=json"}},
		{words: "get a", env: []string{"ETCDCTL_API=3"}},
		{words: "get a --endpoints=", bare: true},
		{words: "get a -w json", env: []string{"ETCDCTL_WRITE_OUT=fields"},
			instead: "the flag wins over the variable"},
		{words: "user passwd alice --interactive=false", stdin: "new\n"},
		{words: "user add erin --interactive=false", stdin: "secret\n"},
		{words: "watch -i", stdin: "foo\n\nwatch\nwatch a b --prefix\n"},
		{words: "watch -i", stdin: "watch a --bogus\n"},
	}
}

func watches() []commandLine {
	const soon = 700 * time.Millisecond
	var lines []commandLine
	for _, line := range inFormats("* watch w --rev 1 --prefix") {
		line.interrupt = soon
		lines = append(lines, line)
	}
	for _, words := range []string{"watch a --prefix --rev 8 --prev-kv", "watch a b --rev 8",
		"watch a --rev 8 -- sh -c 'echo $ETCD_WATCH_KEY $ETCD_WATCH_VALUE $ETCD_WATCH_EVENT_TYPE'"} {
		lines = append(lines, commandLine{words: words, interrupt: soon})
	}
	return append(lines,
		commandLine{words: "watch a --rev 1"},
		commandLine{words: "watch"},
		commandLine{words: "watch a --"},
		commandLine{words: "watch a b --prefix"},
		commandLine{words: "watch a", env: []string{"ETCDCTL_WATCH_KEY=b"}},
		commandLine{words: "watch", env: []string{"ETCDCTL_WATCH_RANGE_END=b"}},
		commandLine{words: "watch a --rev 8 -- false"},
		commandLine{words: "watch a --rev 8 -- nosuchprogram"},
	)
}

// claims make keys that are called after new leases, so that the histories differ from then on.
func claims() []commandLine {
	const soon = 700 * time.Millisecond
	return []commandLine{
		{words: "lock l1 true"},
		{words: "lock l1 false"},
		{words: "lock l1 -- sh -c 'exit 7'"},
		{words: "lock l1 nosuchprogram"},
		{words: "lock l1 -- sh -c 'echo $ETCD_LOCK_REV'"},
		{words: "lock held", interrupt: soon},
		{words: "elect e me", interrupt: soon},
		{words: "elect e -l", interrupt: soon},
		{words: "put late v -w table"},
	}
}

func helpTexts() []commandLine {
	var lines []commandLine
	for _, words := range []string{"", "help", "--help", "-h", "help get", "get -h", "put --help",
		"lease", "lease bogus", "lease --help", "lease grant --help", "endpoint health -h", "help bogus", "options", "user add -h",
		"make-mirror -h", "check perf -h"} {
		lines = append(lines, commandLine{words: words, bare: true, namesOnly: true})
	}
	return lines
}

// known says why ours does something else.
var known = map[string]string{
	"--bogus get a": moreCommands,
	"--user":        moreCommands,
	"":              moreCommands,
	"help":          moreCommands,
	"--help":        moreCommands,
	"-h":            moreCommands,
	"help bogus":    moreCommands,

	"get a b c":            surplus,
	"downgrade cancel x":   surplus,
	"endpoint health host": surplus,

	"lease bogus":      "an unknown command is an error",
	"member remove zz": "ours accepts names, and lists them",
	"move-leader zz":   "ours accepts names, and lists them",
	"version":          "ours adds the version of etcd++",

	"watch w --rev 1 --prefix -w table": refusedFirst,
}
