using System.Text;
using Actors.Hosting;
using Actors.Hosting.Configuration;
using Actors.Tests.StorageTests;
using Akka.Configuration;
using Akka.Configuration.Hocon;

namespace Actors.Tests.HostingTests;

public sealed class ConfigFileTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    public static TheoryData<string> Examples => [.. Directory.GetFiles(Path.Combine(AppContext.BaseDirectory, "config"), "*.conf").Select(file => Path.GetFileName(file))];

    [Fact]
    public void A_text_inside_a_block_removes_the_earlier_content_of_a_field_as_in_the_first_release()
    {
        const string Text = "a.nodes { n1 = 1, n2 = 2 }\na {\nnodes = replaced\nnodes { n1 = 3 }\n}";

        Assert.All([ConfigurationFactory.ParseString(Text), ConfigFile.Load(Write("node.conf", Text))], config => Assert.Equal(["n1"], config.GetValue("a.nodes").GetObject().Items.Keys));
    }

    [Fact]
    public void An_included_file_is_found_next_to_the_including_one_and_later_settings_override_it()
    {
        Write("shared/base.conf", "include \"more.conf\"\na { b = 1, c = 1 }");
        Write("shared/more.conf", "d = 4");
        var file = Write("node.conf", "include \"shared/base.conf\", a.c = 2");

        var config = ConfigFile.Load(file);

        Assert.Equal((1, 2, 4), (config.GetInt("a.b"), config.GetInt("a.c"), config.GetInt("d")));
    }

    [Fact]
    public void A_file_is_included_in_every_form_that_names_one()
    {
        Write("a.conf", "a = conf");
        Write("a.json", "{ \"a\": \"json\", \"b\": \"json\" }");
        var file = Write("node.conf", $"w {{ include \"a\" }}\nx {{ include file(\"a.conf\") }}\ny {{ include required(file( \"a.json\" )) }}\nz {{ include required(\"{_folder.Root.Escaped()}/a.conf\") }}");

        var config = ConfigFile.Load(file);

        Assert.Equal(
            ["conf", "json", "conf", "json", "conf"], new[] { "w.a", "w.b", "x.a", "y.a", "z.a" }.Select(path => config.GetString(path)));
    }

    [Fact]
    public void An_included_properties_file_is_refused()
    {
        var included = Write("a.properties", "b = 1");
        Write("a.conf", "c = 1");

        Assert.Equal(
            $"{included}: .properties files are not read: move its settings to a .conf file", Refusal(Write("node.conf", "include \"a\"")));
    }

    [Fact]
    public void A_substitution_of_an_included_file_sees_that_file_first_and_then_the_whole()
    {
        Write("part.conf", "x = 1, y = ${x}, z = ${other}, list += ${x}");
        var file = Write("node.conf", "x = 0, other = 5, part { include \"part.conf\" }, part.x = 2, part.list += 3");

        var part = ConfigFile.Load(file).GetConfig("part");

        Assert.Equal((2, 5), (part.GetInt("y"), part.GetInt("z")));
        Assert.Equal([2, 3], part.GetIntList("list"));
    }

    [Fact]
    public void A_file_or_folder_that_cannot_be_read_is_named()
    {
        var file = Path.Combine(_folder.Root, "n9.conf");

        Assert.Equal($"{file}: no such file", Refusal(file));
        Assert.Equal($"{_folder.Root}: is a folder, not a file", Refusal(_folder.Root));
    }

    [SkippableFact]
    public void An_endless_file_is_refused()
    {
        Needs.Unix("for /dev/zero");
        Assert.Equal("/dev/zero: is longer than 16 MiB, the most for a configuration file", Refusal("/dev/zero"));
    }

    [Fact]
    public void A_huge_file_is_refused()
    {
        var file = Write("node.conf", "");
        File.WriteAllBytes(file, new byte[(16 << 20) + 1]);

        Assert.Equal($"{file}: is longer than 16 MiB, the most for a configuration file", Refusal(file));
    }

    [Fact]
    public void An_included_file_may_be_missing_unless_it_is_required()
    {
        var missing = Path.Combine(_folder.Root, "local.conf");
        var optional = Write("node.conf", "\ninclude \"local.conf\"\na = 1");
        var required = Write("strict.conf", "\ninclude required(\"local.conf\")");
        var notices = new List<string>();

        Assert.Equal(1, ConfigFile.Read(optional, notices.Add).GetInt("a"));

        Assert.Equal([$"{optional}:2: included file {missing} does not exist and is skipped; to require it, write include required(\"local.conf\")"], notices);
        Assert.Equal($"{required}:2: included file {missing} does not exist", Refusal(required));
    }

    [Fact]
    public void An_error_in_an_included_file_is_reported_with_that_file()
    {
        var included = Write("base.conf", "a = 1\nb {");
        var file = Write("node.conf", "include \"base.conf\"");

        Assert.Equal($"{included}:2: '{{' is never closed", Refusal(file));
    }

    [Fact]
    public void Files_that_include_each_other_are_refused()
    {
        var a = Write("a.conf", "include \"b.conf\"");
        var b = Write("b.conf", "x = 1\ninclude \"a.conf\"");

        Assert.Equal($"{b}:2: {a} includes itself: {a} includes {b} includes {a}", Refusal(a));
    }

    [Fact]
    public void The_number_of_included_files_is_limited()
    {
        for (var i = 0; i < 20; i++)
            Write($"{i}.conf", $"include \"{i + 1}.conf\"\ninclude \"{i + 1}.conf\"");
        Write("20.conf", "");

        Assert.EndsWith(": more than 200 included files", Refusal(Path.Combine(_folder.Root, "0.conf")), StringComparison.Ordinal);
        Assert.EndsWith(": more than 200 included files", Refusal(Write("self.conf", "include \"./self.conf\"")), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("utf-8")]
    [InlineData("utf-16")]
    [InlineData("utf-16BE")]
    [InlineData("utf-32")]
    public void A_byte_order_mark_selects_the_encoding(string name)
    {
        var file = Write("node.conf", "");
        File.WriteAllText(file, "a = dé # für\r\nb = 2", Encoding.GetEncoding(name));

        Assert.Equal(("dé", 2), (ConfigFile.Load(file).GetString("a"), ConfigFile.Load(file).GetInt("b")));
    }

    [Fact]
    public void Lines_may_end_as_on_old_Macs() => Assert.Equal(2, ConfigFile.Load(Write("node.conf", "a = 1 # comment\rb = 2\r")).GetInt("b"));

    [Fact]
    public void A_wrong_encoding_is_allowed_in_comments()
    {
        var file = Write("node.conf", "");
        File.WriteAllBytes(file, Encoding.Latin1.GetBytes("# für\na = 1"));
        Assert.Equal(1, ConfigFile.Load(file).GetInt("a"));

        foreach (var value in (string[])["dé", "\"dé\"", "\"\"\"dé\"\"\""])
        {
            File.WriteAllBytes(file, Encoding.Latin1.GetBytes($"# für\na = {value}"));
            Assert.Equal($"{file}:2: a letter here is not UTF-8: save the file with the encoding UTF-8", Refusal(file));
        }
    }

    [Fact]
    public void Switches_for_Akka_are_converted_to_lower_case()
    {
        var config = ConfigFile.Load(Write("node.conf", "akka { log-dead-letters = Off, loglevel = INFO, cluster.roles = [ON], name = \"ON\" }, region = ON"));

        Assert.False(config.GetBoolean("akka.log-dead-letters", true));
        Assert.Equal(["INFO", "ON", "ON"], new[] { "akka.loglevel", "akka.name", "region" }.Select(path => config.GetString(path)));
        Assert.Equal(["ON"], config.GetStringList("akka.cluster.roles"));
    }

    [Fact]
    public void UTF_16_without_a_mark_is_refused()
    {
        var file = Write("node.conf", "");
        File.WriteAllBytes(file, Encoding.Unicode.GetBytes("a = 1"));

        Assert.Equal($"{file}:1: this line contains a NUL character: save the file with the encoding UTF-8", Refusal(file));
    }

    [Fact]
    public void A_wrong_setting_is_reported_with_its_file_and_line()
    {
        var file = Write("node.conf", "actors {\n  cluster = demo\n  node = n1\n  data-directory = data\n  insecure = maybe\n}");

        Assert.Equal($"actors.insecure = maybe is not a switch: write on or off ({file}:5)", Assert.Throws<ConfigurationException>(() => ReplicationOptions.Read(ConfigFile.Load(file))).Message);
    }

    /// <summary>Akka's parser read the files of the first release, and reads these examples right.</summary>
    [Theory]
    [MemberData(nameof(Examples))]
    public void The_examples_are_read_as_Akkas_parser_reads_them(string name)
    {
        var file = Path.Combine(AppContext.BaseDirectory, "config", name);

        // Akka reads no variables.
        const string Variables = "NODE = n1, ZONE = eu, PORT = 4051, HTTP_PORT = 8081, VIEWERS = viewers, PEERS = peers";
        if (name is "seeds.conf" or "edge-seeds.conf")
            file = Write(name, $"{Variables}\n{File.ReadAllText(file).Replace("${?", "${", StringComparison.Ordinal)}");

        Assert.Equal(Flat(Include(file).Value), Flat(ConfigFile.Load(file).Root));

        static HoconRoot Include(string path) => Parser.Parse(File.ReadAllText(path), included => Include(Path.Combine(Path.GetDirectoryName(path)!, included)));

        static IEnumerable<string> Flat(HoconValue value, string path = "") => value.IsObject()
            ? value.GetObject().Items.OrderBy(item => item.Key, StringComparer.Ordinal).SelectMany(item => Flat(item.Value, $"{path}/{item.Key}"))
            : [$"{path} = {(value.IsString() ? value.GetString() : string.Join('|', value.GetArray().Select(item => item.GetString())))}"];
    }

    public void Dispose() => _folder.Dispose();

    private string Write(string name, string text)
    {
        var path = Path.Combine(_folder.Root, name);
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        File.WriteAllText(path, text);
        return path;
    }

    private static string Refusal(string file) => Assert.Throws<ConfigurationException>(() => ConfigFile.Load(file)).Message;
}
