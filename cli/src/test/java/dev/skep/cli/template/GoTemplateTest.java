package dev.skep.cli.template;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.skep.api.wire.json.JsonReader;
import dev.skep.api.wire.json.Tree;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests Go templates. The expected output is what Docker CLI 28.2 prints for the same templates and
 * values.
 */
class GoTemplateTest {
  private static final Tree OBJECT =
      JsonReader.read(
          """
          {"Name":"default","Current":true,"Text":"","Count":3,"Ratio":0.5,
           "Spec":{"Labels":{"b.c":"2","a":"1"},"Env":["X=1","Y=2"],"None":[]}}\
          """);

  private static String render(String template) {
    return GoTemplate.parse(template).render(OBJECT);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '~',
      quoteCharacter = '\0',
      value = {
        "plain ~ plain",
        "{{.Name}}, {{ .Count }} ~ default, 3",
        "{{.Spec.Labels.a}} ~ 1",
        "{{index .Spec.Labels \"b.c\"}} ~ 2",
        "{{index .Spec.Env 1}} ~ Y=2",
        "{{.Spec.Env}} {{.Spec.Labels}} ~ [X=1 Y=2] map[a:1 b.c:2]",
        "{{json .Spec.Env}} ~ [\"X=1\",\"Y=2\"]",
        "{{.Nothing}} ~ <no value>",
        "{{- .Name -}}   x ~ defaultx",
        "a {{/* a comment */}}b ~ a b",
        "|{{pad .Name 1 2}}|{{truncate .Name 3}}|{{upper .Name}}|{{title .Name}} ~ | default  |def|DEFAULT|Default",
        "{{printf \"%-10s|%5s|%q|%v\" .Name .Name .Name .Current}} ~ default   |default|\"default\"|true",
        "{{printf \"%d %03d %.2f%%\" 5 7 .Ratio}} ~ 5 007 0.50%",
        "{{printf \"%s\"}} ~ %!s(MISSING)",
        "{{if eq .Name \"default\" \"x\"}}yes{{else if .Name}}b{{else}}no{{end}} ~ yes",
        "{{if .Text}}a{{else if .Name}}b{{else}}no{{end}}. ~ b.",
        "{{if .Spec.None}}a{{else}}{{if not .Text}}c{{end}}{{end}}. ~ c.",
        "{{range $i, $p := split .Name \"a\"}}{{$i}}={{$p}};{{end}} ~ 0=def;1=ult;",
        "{{range .Spec.Env}}{{.}} {{$.Name}},{{end}} ~ X=1 default,Y=2 default,",
        "{{range $k, $v := .Spec.Labels}}{{$k}}={{$v}} {{end}}. ~ a=1 b.c=2 .",
        "{{range .Spec.None}}{{.}}{{else}}none{{end}} ~ none",
        "{{with $x := .Name}}{{$x}} {{.}} {{$.Current}}{{end}} ~ default default true",
        "{{with .Text}}{{.}}{{else}}empty{{end}} ~ empty",
        "{{$x := .Name}}{{$x = \"z\"}}{{$x}} ~ z",
        "{{$x := 1}}{{if .Name}}{{$x = 2}}{{end}}{{$x}} ~ 2",
        "{{len .Name}} {{slice .Name 1 3}} {{index (split .Name \"a\") 1}} ~ 7 ef ult",
        "{{(index .Spec.Env 0)}} {{join .Spec.Env \"-\"}} ~ X=1 X=1-Y=2",
        "{{.Name | upper | printf \"%s!\"}} ~ DEFAULT!",
        "{{print .Name 1 2 .Name}} ~ default1 2default",
        "{{not .Current}} {{and .Current .Name}} {{or .Text .Name}} ~ false default default",
        "{{lt 9 .Count}} {{gt .Count 2}} {{ne .Count 3}} {{ge 2.0 2}} {{le \"a\" \"b\"}} ~ false true false true true",
        "{{ \"}}\" }}{{`a\"b`}} ~ }}a\"b"
      })
  void rendersTemplatesLikeDocker(String template, String text) {
    assertThat(render(template)).isEqualTo(text);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '~',
      quoteCharacter = '\0',
      value = {
        "{{.Name ~ unclosed action",
        "{{.Name}} {{ ~ unclosed action",
        "{{if .Name}} ~ missing {{end}}",
        "{{if .Name}}{{else}} ~ missing {{end}}",
        "{{end}} ~ unexpected {{end}}",
        "{{.Name}}{{else}} ~ unexpected {{else}}",
        "{{foo .Name}} ~ function \"foo\" not defined",
        "{{.Name | }} ~ missing value",
        "{{}} ~ missing value",
        "{{\"a}} ~ unterminated quoted string",
        "{{(.Name}} ~ unclosed left parenthesis",
        "{{$x}} ~ undefined variable \"$x\"",
        "{{$x = 1}} ~ undefined variable \"$x\"",
        "{{template \"x\"}} ~ {{template}} is not supported",
        "{{.Name.First}} ~ can't evaluate field First of default",
        "{{range .Name}}{{end}} ~ range can't iterate over default",
        "{{index .Spec.Env 2}} ~ index out of range: 2",
        "{{len}} ~ wrong number of args for len",
        "{{printf \"%z\" 1}} ~ unknown verb %z",
        "{{.Name ! }} ~ unexpected '!'",
        "{{/* ~ unclosed comment"
      })
  void rejectsInvalidTemplateWithReason(String template, String reason) {
    assertThatThrownBy(() -> render(template))
        .isInstanceOf(TemplateException.class)
        .hasMessageContaining(reason);
  }

  @Test
  void resolvesOmittedRecordFieldsAndRejectsUnknownOnes() {
    Tree node = Tree.record(Map.of("ID", Tree.of("n1")), Map.of("Leader", Tree.of(false)));

    assertThat(GoTemplate.parse("{{.Leader}} {{json .}}").render(node))
        .isEqualTo("false {\"ID\":\"n1\"}");
    assertThatThrownBy(() -> GoTemplate.parse("{{.Id}}").render(node))
        .hasMessage("can't evaluate field Id; available fields: ID, Leader");
  }

  @Test
  void tableHeaderUsesFieldTitles() {
    assertThat(
            GoTemplate.parse("{{.Name}}\t{{upper .ID}}\t{{.Label \"tier\"}}\t{{truncate .ID 3}}")
                .renderHeader(name -> "<" + name + ">"))
        .isEqualTo("<Name>\t<ID>\ttier\t<ID>");
  }

  @Test
  void rejectsDeepNesting() {
    assertThatThrownBy(() -> render("{{if 1}}".repeat(10_000)))
        .hasMessageContaining("nested too deeply");
    assertThatThrownBy(() -> render("{{" + "(".repeat(10_000) + "1"))
        .hasMessageContaining("nested too deeply");
  }
}
