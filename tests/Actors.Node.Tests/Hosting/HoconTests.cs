using System.Text;
using Actors.Hosting.Configuration.Hocon;
using Akka.Configuration;
using CsCheck;

namespace Actors.Tests.HostingTests;

/// <summary>Parses texts. The results are written as JSON without spaces, with every value as a text.</summary>
public class HoconTests
{
    [Theory]
    [InlineData("a {\n  b = 1\n", "a.conf:1: '{' is never closed")]
    [InlineData("{\n  a = 1\n", "a.conf:1: '{' is never closed")]
    [InlineData("a {\n  b = 1\n}\n}\nc = 2", "a.conf:4: there is no '{' for this '}'")]
    [InlineData("{ a = 1 }\nb = 2", "a.conf:2: expected the end of the file after the last '}', found 'b'")]
    [InlineData("[1, 2]", "a.conf:1: a configuration is a block, not a list: write name = [ ... ]")]
    [InlineData("a { b }\nc = 1", "a.conf:1: 'a.b' has no value: write a.b = ... or a.b { ... }")]
    [InlineData("a b c", "a.conf:1: 'a b c' has no value: write a b c = ... or a b c { ... }")]
    [InlineData("\n\na =\nb = 2", "a.conf:3: 'a' has no value in this line")]
    [InlineData("a =\nb { c = 2 }", "a.conf:1: 'a' has no value in this line")]
    [InlineData("a =", "a.conf:1: 'a' has no value in this line")]
    [InlineData("a = , b = 1", "a.conf:1: 'a' has no value: found ','")]
    [InlineData("a = [1, 2", "a.conf:1: '[' is never closed")]
    [InlineData("a = [1,, 2]", "a.conf:1: 'a[1]' has no value: found ','")]
    [InlineData("a = 1,, b = 2", "a.conf:1: expected a key, found ','")]
    [InlineData("a = \"x\nb = 2\"", "a.conf:1: '\"' is not closed in this line")]
    [InlineData("a = \"\"\"x\nb = 2", "a.conf:1: '\"\"\"' is never closed")]
    [InlineData("a = \"c:\\data\"", "a.conf:1: '\\d' is not an escape sequence: write \\\\ for a backslash")]
    [InlineData("a = \"\\u00g0\"", "a.conf:1: '\\u' is not an escape sequence: write \\\\ for a backslash")]
    [InlineData("x = 1\na = 127.0.0.1:80", "a.conf:2: ':' must stand in quotes: write a = \"...\"")]
    [InlineData("a = {b = 1} c", "a.conf:1: 'a' is a text and a block or list at once")]
    [InlineData("a = ${b} { c = 1 }\nb = 2", "a.conf:1: a list, a block and a text cannot be joined")]
    [InlineData("a = 1\n= 3", "a.conf:2: expected a key, found '='")]
    [InlineData("] = 1", "a.conf:1: expected a key, found ']'")]
    [InlineData("a. = 1", "a.conf:1: a name is missing before or after a dot")]
    [InlineData("a..b = 1", "a.conf:1: a name is missing before or after a dot")]
    [InlineData("a = $b", "a.conf:1: '$' begins a substitution, such as ${HOME}; elsewhere it must stand in quotes")]
    [InlineData("a = ${ ?b}", "a.conf:1: a substitution is written ${actors.node}, or ${?NAME} for a value that may be missing")]
    [InlineData("a = ${b", "a.conf:1: a substitution is written ${actors.node}, or ${?NAME} for a value that may be missing")]
    [InlineData("a = ${no.such}", "a.conf:1: ${no.such} has no value: there is no such setting and no such environment variable")]
    [InlineData("a = ${a}", "a.conf:1: ${a} leads back to itself")]
    [InlineData("a = ${b}\nb = ${c}\nc = ${a}", "a.conf:3: ${a} leads back to itself")]
    [InlineData("a {\n b = ${c}\n}\nc = ${a}", "a.conf:4: ${a} leads back to itself")]
    [InlineData("a = [{ b += 1 }]", "a.conf:1: '+=' is not possible within a list: write b = [ ... ]")]
    [InlineData("include url(\"http://a/b.conf\")", "a.conf:1: include takes a file name in quotes: write include \"base.conf\", or include required(\"base.conf\") for a file that must be there")]
    [InlineData("include \"http://a/b.conf\"", "a.conf:1: include takes a file name in quotes: write include \"base.conf\", or include required(\"base.conf\") for a file that must be there")]
    [InlineData("include package(\"a\", \"b.conf\")", "a.conf:1: include takes a file name in quotes: write include \"base.conf\", or include required(\"base.conf\") for a file that must be there")]
    [InlineData("include base.conf", "a.conf:1: include takes a file name in quotes: write include \"base.conf\", or include required(\"base.conf\") for a file that must be there")]
    public void An_error_in_a_text_is_reported_with_its_line(string text, string message) => Assert.Equal(message, Refusal(text));

    [Fact, Gate]
    public void The_depth_of_nested_blocks_is_limited()
    {
        var names = string.Join('.', Enumerable.Repeat("a", 100_000));

        Assert.Equal("a.conf:65: more than 64 nested blocks", Refusal(string.Concat(Enumerable.Repeat("a {\n", 100_000))));
        Assert.Equal("a.conf:1: more than 64 nested blocks", Refusal($"a = {string.Concat(Enumerable.Repeat("[", 100_000))}"));
        Assert.Equal("a.conf:1: more than 64 nested blocks", Refusal($"{names} = 1"));
    }

    /// <summary>Each step doubles the value, or adds one more step to resolve.</summary>
    [Theory, Gate]
    [InlineData("a{0} = ${{a{1}}}${{a{1}}}", "a0 = ten-letters", "a text of more than 1048576 letters")]
    [InlineData("a{0} = ${{a{1}}}", "a0 = 1", "more than 200 nested substitutions and blocks")]
    [InlineData("a{0} {{ b = ${{a{1}}}, c = ${{a{1}}} }}", "a0 = 1", "substitutions make more than 1000000 values")]
    public void Substitutions_that_grow_without_end_are_refused(string step, string last, string message)
    {
        var count = message.Contains("200", StringComparison.Ordinal) ? 100_000 : 40;
        var steps = Enumerable.Range(1, count).Reverse().Select(i => string.Format(null, CompositeFormat.Parse(step), i, i - 1));

        Assert.EndsWith(message, Refusal(string.Join('\n', steps.Append(last))), StringComparison.Ordinal);
    }

    [Theory]
    // comments, commas, line ends and braces
    [InlineData("", "{}")]
    [InlineData("{}", "{}")]
    [InlineData("a = 1 // comment\n# comment\nb { c = 2 } # comment\n", "{a:1,b:{c:2}}")]
    [InlineData("{ \"a\" : 1, \"b\" : { \"c\" : [true, null, \"x y\"] } }\n", "{a:1,b:{c:[true,null,x y]}}")]
    [InlineData("a { b = 1 },\nc = 2,", "{a:{b:1},c:2}")]
    [InlineData("a = 1, b = 2\r\nc : 3\r\n", "{a:1,b:2,c:3}")]
    [InlineData("a\n{ b = 1 }\nc =\n  2\nd\n  : 3\n,\ne = 4", "{a:{b:1},c:2,d:3,e:4}")]
    [InlineData("a = [1, 2,]\nb = [\n  1\n  2\n]\nc = [1 2]", "{a:[1,2],b:[1,2],c:[1 2]}")]
    [InlineData("\uFEFFa\u00A0=\u20031\u00A0ms\u00A0", "{a:1\u00A0ms}")]
    // names
    [InlineData("a.b = 1, a.c = 2, \"a.b\" = 3, a.\"x.y\" = 4, 1.5 = 5, a b = 6, \"\" = 7", "{a:{b:1,c:2,x.y:4},a.b:3,1:{5:5},a b:6,:7}")]
    [InlineData("includes = 1, \"include\" = 2, a include = 3, b = include", "{includes:1,include:2,a include:3,b:include}")]
    // texts
    [InlineData("a = -1.5\nb = a+b\nc = x/y\nd = 1e+3\ne = (2)\nf = .5\ng = 1.2.3", "{a:-1.5,b:a+b,c:x/y,d:1e+3,e:(2),f:.5,g:1.2.3}")]
    [InlineData("a = two  words \"and  a quote\"x", "{a:two  words and  a quotex}")]
    [InlineData("a = \"\\u0041\\t\\/\\\\\"", "{a:A\t/\\}")]
    [InlineData("a = \"\"\"two\nlines } \\n \"\"\"\"\nb = \"\"\"\"x\"\"\"\nc = \"\"\"\"\"\"", "{a:two\nlines } \\n \",b:\"x,c:}")]
    // a key that is set again
    [InlineData("a = 1\na = 2", "{a:2}")]
    [InlineData("a { b = 1, c = 1 }\na { c = 2, d = 2 }\na.e = 3", "{a:{b:1,c:2,d:2,e:3}}")]
    [InlineData("a { b = 1 }\na = null\na { c = 2 }", "{a:{c:2}}")]
    [InlineData("a = { b = 1 } { c = 2 }", "{a:{b:1,c:2}}")]
    [InlineData("a = [1] [2, 3]\na += 4\nb += 5", "{a:[1,2,3,4],b:[5]}")]
    // substitutions
    [InlineData("a = ${b.c} ms, b { c = 1 }, b.c = 2", "{a:2 ms,b:{c:2}}")]
    [InlineData("b = x, a = ${ b }, c = ${\"b\"}/d, e = [${b}, ${b}y]", "{b:x,a:x,c:x/d,e:[x,xy]}")]
    [InlineData("a = ${?b}, c = [${?b}, 1], d = ${?b}x, e = 5, e = ${?b}, f = ${?b} ${?b}, g = ${?b} [1]", "{c:[1],d:x,e:5,g:[1]}")]
    [InlineData("a = ${HOME}/data, HOLD = null, b = x${HOLD}", "{a:/home/me/data,HOLD:null,b:xnull}")]
    [InlineData("a = \"${HOME}\"", "{a:${HOME}}")]
    [InlineData("a = 1, a = ${a}2, a = ${a}3", "{a:123}")]
    [InlineData("a = [1], a = ${a} [2], b = ${?b} [1]", "{a:[1,2],b:[1]}")]
    [InlineData("a = ${no}, a = 1, b = { c = ${no} }, b = 2", "{a:1,b:2}")]
    [InlineData("base { x = 1, y = 1 }, a = ${base} { y = 2 }, a.z = 3, b = ${a.y}", "{base:{x:1,y:1},a:{x:1,y:2,z:3},b:2}")]
    [InlineData("a { b = 1, c = ${a.b} }, a { b = 2 }", "{a:{b:2,c:2}}")]
    [InlineData("a { c = ${b.d}, e = 1 }, a.e = 3, b { f = ${a.e}, d = 2 }, b.d = 4", "{a:{c:4,e:3},b:{f:3,d:4}}")]
    [InlineData("a = { b { c = 1 } }, a = ${a.b}, a = { b = 2 }", "{a:{b:2,c:1}}")]
    [InlineData("a { 0 = x, 2 = z, 1 = y }, b = ${a} [w]", "{a:{0:x,2:z,1:y},b:[x,y,z,w]}")]
    public void A_text_means_what_the_specification_says(string text, string expected) => Assert.Equal(expected, Read(text));

    /// <summary>A seeded generator writes a configuration in the forms that HOCON allows. The parser must read the original values.</summary>
    [Fact]
    public void All_forms_of_a_value_are_read_as_the_same_value() =>
        Gen.Select(Blocks(3), Gen.Int).Sample((block, seed) => Read(Write(block, new Random(seed))) == Text(block));

    [Fact]
    public void Every_text_gives_a_value_or_a_one_line_error() =>
        Gen.OneOf(Gen.String[Gen.Char["ab{}[]=:,+.\"$?# \n/\\"]], Gen.String[0, 30]).Sample(text =>
        {
            try
            {
                Read(text);
            }
            catch (ConfigurationException e)
            {
                Assert.Matches(@"\Aa\.conf:\d+: .+\z", e.Message.Replace('\n', ' '));
            }
        });

    private static Gen<object> Blocks(int depth)
    {
        var text = Gen.String[Gen.Char["ab1 .~é\"\\#/{"], 0, 5].Select(value => (object)value.Trim());
        var value = depth == 0 ? text : Gen.OneOf(text, Blocks(depth - 1), Blocks(depth - 1).List[0, 3].Select(list => (object)list));
        return Gen.Dictionary(Gen.String[Gen.Char["abc.$ "], 0, 3], value)[0, 4].Select(block => (object)block);
    }

    /// <summary>The value as <see cref="Read"/> shows it.</summary>
    private static string Text(object value) => value switch
    {
        Dictionary<string, object> block => $"{{{string.Join(',', block.Select(field => $"{field.Key}:{Text(field.Value)}"))}}}",
        List<object> list => $"[{string.Join(',', list.Select(Text))}]",
        _ => (string)value,
    };

    private static string Write(object value, Random random, bool isRoot = true)
    {
        var pause = Any(" ", "\n", " # } \n", "\t// \" \n");
        return value switch
        {
            Dictionary<string, object> block => Braces(string.Concat(block.Select(field => Quote(field.Key) + Any("=", " : ", $"{pause}={pause}") + Write(field.Value, random, false) + Any(",", "\n", $" ,{pause}")))),
            List<object> list => $"[{pause}{string.Concat(list.Select(item => Write(item, random, false) + Any(",", "\n", $" ,{pause}")))}]",
            string text when text.Length > 0 && text.All(char.IsAsciiLetterOrDigit) => Any(text, Quote(text)),
            string text => Quote(text),
            _ => throw new ArgumentException(null, nameof(value)),
        };

        string Braces(string members) => isRoot && random.Next(2) == 0 ? members : $"{{{pause}{members}}}";
        string Any(params string[] forms) => forms[random.Next(forms.Length)];
        string Quote(string text) => $"\"{text.Replace("\\", "\\\\", StringComparison.Ordinal).Replace("\"", "\\\"", StringComparison.Ordinal)}\"";
    }

    private static string Read(string text)
    {
        var root = new BlockNode(new Origin("a.conf", 1));
        HoconParser.Read("a.conf", text, root, [], (_, _, _) => { });
        var resolved = HoconResolver.Resolve(root, name => name == "HOME" ? "/home/me" : null);
        AkkaTree.Of(resolved);
        return Text(resolved);

        static string Text(HoconNode node) => node switch
        {
            BlockNode block => $"{{{string.Join(',', block.Fields.Select(field => $"{field.Key}:{Text(Assert.Single(field.Value.Values))}"))}}}",
            ListNode list => $"[{string.Join(',', list.Items.Select(Text))}]",
            _ => Assert.IsType<TextNode>(node).Value,
        };
    }

    private static string Refusal(string text) => Assert.Throws<ConfigurationException>(() => Read(text)).Message;
}
