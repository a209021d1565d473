#!/usr/bin/env bash
# Tests --shrink-on-stop with real processes. tests/chart/run has it under a StatefulSet.
# Usage: tests/repair/shrink.sh [BIN_DIR [SCENE]]
# shellcheck disable=SC1091,SC2034,SC2154 # scenes.bash shares its variables.
source "$(dirname "${BASH_SOURCE[0]}")/scenes.bash"

first_members() {
  local number
  for number in $(seq "$1"); do echo "m$number=$(peer_url "$number")"; done | paste -sd,
}

# want NUMBER COUNT gives a member a wanted list of the first COUNT members.
want() {
  mkdir -p "$work/flags$1"
  first_members "$2" >"$work/list"
  mv "$work/list" "$work/flags$1/initial-cluster"
}

start_member() {
  [[ ! -d $work/flags$1 ]] || local -x ETCD_FLAGS_DIR=$work/flags$1
  ETCD_INITIAL_CLUSTER=$(first_members 3) start "$1" --shrink-on-stop --join "$(peer_url 1)"
}

# With the argument "listed", the members have wanted lists.
bootstrap() {
  local number
  for number in 1 2 3; do
    [[ -z ${1:-} ]] || want "$number" 3
    start_member "$number"
  done
  for number in 1 2 3; do eventually ctl "$number" put key value; done
}

stop() {
  local number
  for number; do kill "${pids[number]}"; done
  for number; do eventually has_exited "$number"; done
}

has_voters() { [[ $(ctl "$1" member list | grep -c 'started.*false$') == "$2" ]]; }

last_two_serve() {
  start_member 2
  start_member 3
  eventually ctl 2 get key
  eventually has_voters 2 3
}

a_shutdown_in_turn_removes_nobody() {
  bootstrap
  stop 3
  stop 2
  stop 1
  last_two_serve
}

listed_members_are_not_removed() {
  bootstrap listed
  kill "${pids[2]}" "${pids[3]}"
  eventually grep -q "waiting for the wanted list" "$work/m2.log" "$work/m3.log"
  eventually ctl 1 put again value
  stop 1
  eventually has_exited 2
  eventually has_exited 3
  last_two_serve
}

the_last_two_leave_together_and_return() {
  bootstrap
  stop 2 3
  eventually has_voters 1 1
  start_member 2
  start_member 3
  eventually has_voters 1 3
}

# As under Kubernetes, only the member that keeps running gets the new list, and late.
a_late_list_shrinks_the_cluster() {
  bootstrap listed
  stop 3
  kill "${pids[2]}"
  eventually has_logged 2 "waiting for the wanted list"
  want 1 1
  eventually has_exited 2
  eventually has_voters 1 1
}

the_leader_removes_a_member_that_the_list_omits() {
  bootstrap listed
  stop 3
  want 1 2
  want 2 2
  eventually has_voters 1 2
}

play a_shutdown_in_turn_removes_nobody listed_members_are_not_removed \
  the_last_two_leave_together_and_return a_late_list_shrinks_the_cluster \
  the_leader_removes_a_member_that_the_list_omits
