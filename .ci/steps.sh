# Sourced by .ci/run: runs steps under time limits. However the script ends, it prints their times and what was left out.
steps_report=
steps_name=
steps_pid=
# If it is set, the whole run should take less. A slow machine only gets a warning.
steps_budget_minutes=
# A temporary folder, which is removed at the end.
steps_folder=$(mktemp -d)
# The tests add lines to this file too (tests/schedule/audit.ts).
export SEEDBED_TEST_LEFT_OUT=$steps_folder/left-out
touch "$SEEDBED_TEST_LEFT_OUT"

left_out() {
  echo "$1" >>"$SEEDBED_TEST_LEFT_OUT"
}

# step NAME LIMIT COMMAND...: LIMIT is a duration of `timeout`, such as 10m. A failed step ends the script.
step() {
  local limit=$2 code=0
  steps_name=$1 steps_start=$SECONDS
  shift 2
  echo "==> $steps_name (limit $limit)"
  # `timeout` ends the command's whole process group. Ctrl-C does not reach that group, so steps_end passes it on.
  timeout --kill-after 30s "$limit" "$@" &
  steps_pid=$!
  wait "$steps_pid" || code=$?
  steps_pid=
  case $code in
    0) steps_record ;;
    124) steps_record "exceeded its limit of $limit, and was stopped" ;;
    137) steps_record "was killed: by the system, or for not stopping at its limit of $limit" ;;
    *) steps_record "failed with exit code $code" ;;
  esac
  [ "$code" = 0 ] || exit "$code"
}

steps_record() {
  local line
  line=$(steps_line $((SECONDS - steps_start)) "$steps_name${1:+ $1}")
  echo "<== $line"
  steps_report+=$line$'\n'
}

steps_line() {
  printf '%3d min %02d s  %s\n' $(($1 / 60)) $(($1 % 60)) "$2"
}

steps_end() {
  if [ -n "$steps_pid" ]; then
    kill "$steps_pid" 2>/dev/null || true
    wait "$steps_pid" || true
    steps_record "was interrupted"
  fi
  printf '\n%s' "$steps_report"
  steps_line "$SECONDS" "in all"
  if [ -n "$steps_budget_minutes" ] && [ "$SECONDS" -gt $((steps_budget_minutes * 60)) ]; then
    echo "Warning: the run should take less than $steps_budget_minutes minutes."
  fi
  fmt --split-only --width 120 "$SEEDBED_TEST_LEFT_OUT"
  rm -rf "$steps_folder"
}

trap steps_end EXIT
trap 'exit 129' HUP
trap 'exit 130' INT
trap 'exit 143' TERM
