# bash completion for skep. Load it with: source <(skep completion bash)
_skep() {
  local line=${COMP_LINE:0:COMP_POINT} candidate current kept=
  local -a words=()
  # Split the line into words without evaluating it. COMP_WORDS is not used because bash splits it at '=' and ':'.
  local pattern='^[[:space:]]+(([^[:space:]"'\''\\]|\\.|"[^"]*"?|'\''[^'\'']*'\''?)*)'
  line=" $line"
  while [[ $line =~ $pattern ]]; do
    current=${BASH_REMATCH[1]}
    line=${line:${#BASH_REMATCH[0]}}
    words+=("${current//[\"\'\\]/}")
  done
  # Outside quotes, bash replaces only the part of the word after the last '=' or ':'.
  local separators=${COMP_WORDBREAKS//[^=:]/}
  [[ -n $separators && $current != [\"\']* ]] && kept=${current%"${current##*[$separators]}"}
  local program=${words[0]/#\~/$HOME}
  [[ $(type -t "$program") == alias ]] && program=skep
  COMPREPLY=()
  while IFS=$'\t' read -r candidate _; do
    if [[ $candidate == :files ]]; then
      compopt -o default 2>/dev/null
    else
      COMPREPLY+=("${candidate#"$kept"}")
      [[ $candidate == *[=:] ]] && compopt -o nospace 2>/dev/null
    fi
  done < <("$program" __complete "${words[@]:1}" 2>/dev/null)
  return 0
}
complete -F _skep skep
