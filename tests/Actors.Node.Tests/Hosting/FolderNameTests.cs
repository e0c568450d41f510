using System.Text;
using Actors.Hosting;
using Actors.Hosting.Configuration;
using Actors.Tests.StorageTests;
using Akka.Configuration;

namespace Actors.Tests.HostingTests;

/// <summary>A data folder with another name than intended looks like a node that has lost all its data.</summary>
public sealed class FolderNameTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    [SkippableTheory]
    [InlineData("~/data", "~")]
    [InlineData("~bob/data", "~bob")]
    [InlineData("'data/n1'", "'data")]
    [InlineData("“data/n1”", "“data")]
    [InlineData("\"${HOME}/data\"", "${HOME}")]
    [InlineData("\"/srv/$NODE\"", "$NODE")]
    [InlineData("\"%APPDATA%/n1\"", "%APPDATA%")]
    [InlineData("\"file:///srv/n1\"", "file:")]
    [InlineData("\"data\\n1\"", "data\\n1")]
    [InlineData("\"data\\\\n1\"", "data\\n1")]
    public void A_name_that_a_shell_would_read_otherwise_is_refused(string written, string name)
    {
        if (written.Contains(@"\\", StringComparison.Ordinal))
            Needs.Unix("where a backslash can be part of a name");

        Assert.StartsWith($"actors.data-directory would make a folder with the very name {name}: write a plain path", Refusal(written));
    }

    [Theory]
    [InlineData("data//n1", "data//n1 ends in the comment //n1")]
    [InlineData("${base}//n1", "/srv//n1 ends in the comment //n1")]
    [InlineData("data#1", "data#1 ends in the comment #1")]
    public void A_name_that_runs_into_a_comment_is_refused(string written, string cause) =>
        Assert.StartsWith($"actors.data-directory = {cause}: put the name of the folder in double quotes", Refusal(written));

    [Theory]
    [InlineData("data/n1 // the data", "data/n1")]
    [InlineData("data/n1# the data", "data/n1")]
    [InlineData("\"data/n1\"//the data", "data/n1")]
    [InlineData("${base}\"/n1\"", "/srv/n1")]
    [InlineData("\"./~/data\"", "./~/data")]
    [InlineData("\"./'data'\"", "./'data'")]
    [InlineData("\"bob's data~1\"", "bob's data~1")]
    [InlineData("dé", "dé")]
    public void A_name_with_one_reading_is_accepted(string written, string folder)
    {
        var options = Read(written);

        Assert.Equal(folder, options.DataDirectory);
        Assert.Null(options.Warning);
    }

    [Fact]
    public void An_odd_name_is_accepted_once_its_folder_exists()
    {
        var folder = Directory.CreateDirectory(Path.Combine(_folder.Root, "$NODE")).FullName;

        Assert.Equal($"{folder}/n1", Read($"\"{folder.Escaped()}/n1\"").DataDirectory);
    }

    [SkippableFact]
    public void A_folder_with_data_is_used_although_its_name_runs_into_a_comment()
    {
        Needs.Unix("where a full path needs no quotes");
        var folder = Path.Combine(_folder.Root, "data");
        Directory.CreateDirectory(Path.Combine(folder, "store"));

        Assert.Equal(folder, Read($"{folder}//n1").DataDirectory);
    }

    [Fact]
    public void Data_under_another_spelling_stops_the_start_until_its_folder_is_renamed()
    {
        var (earlier, meant) = (Path.Combine(_folder.Root, "d\uFFFD"), Path.Combine(_folder.Root, "dé"));
        Directory.CreateDirectory(Path.Combine(earlier, "store"));

        Assert.Contains($"has no data, but {earlier} has: rename that folder to the written name", Refusal($"\"{meant.Escaped()}\""));

        Directory.Move(earlier, meant);
        Assert.Equal(meant, Read($"\"{meant.Escaped()}\"").DataDirectory);
    }

    public void Dispose() => _folder.Dispose();

    private ReplicationOptions Read(string dataDirectory) => ReplicationOptions.Read(ConfigFile.Load(Write(dataDirectory)));

    private string Refusal(string dataDirectory) => Assert.Throws<ConfigurationException>(() => Read(dataDirectory)).Message;

    private string Write(string dataDirectory)
    {
        var file = Path.Combine(_folder.Root, "node.conf");
        File.WriteAllText(file, $"actors {{\n  cluster = demo\n  node = n1\n  data-directory = {dataDirectory}\n  nodes.n1 = \"127.0.0.1:4051\"\n  groups.default {{ }}\n}}\nbase = /srv\n", Encoding.UTF8);
        return file;
    }
}
