#compdef skep
# zsh completion for skep. Load it after compinit with: source <(skep completion zsh)
_skep() {
  local line name description files=0 result=1
  local -a candidates prefixes
  for line in ${(f)"$(${~words[1]} __complete "${(@Q)words[2,CURRENT-1]}" "${(Q)PREFIX}" 2>/dev/null)"}; do
    name=${line%%$'\t'*}
    description=${line#"$name"}
    case $name in
      :files) files=1 ;;
      *[=:]) prefixes+=("$name") ;;
      *) candidates+=("${name//:/\\:}${description/$'\t'/:}") ;;
    esac
  done
  (( $#candidates )) && _describe skep candidates && result=0
  (( $#prefixes )) && compadd -S '' -a prefixes && result=0
  if (( files )); then
    compset -P '--[^=]#='
    _files && result=0
  fi
  return result
}
if [[ $funcstack[1] == _skep ]]; then _skep "$@"; else compdef _skep skep; fi
