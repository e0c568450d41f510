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
    [InlineData("~/data", "~/data has two readings: write ${HOME}\"/data\" for the home folder, or \"./~/data\" for a folder with exactly that name")]
    [InlineData("\"~\"", "~ has two readings: write ${HOME} for the home folder, or \"./~\" for a folder with exactly that name")]
    [InlineData("~bob/data", "~bob/data has two readings: write \"/home/bob/data\" for the home folder of bob, or \"./~bob/data\" for a folder with exactly that name")]
    [InlineData("'data/n1'", "'data/n1' has two readings: write \"data/n1\" without these quotes, or \"./'data/n1'\" for a folder with exactly that name")]
    [InlineData("“data/n1”", "“data/n1” has two readings: write \"data/n1\" without these quotes, or \"./“data/n1”\" for a folder with exactly that name")]
    [InlineData("data//n1", "data//n1 has two readings: write \"data/n1\" for that folder, or \"data\" if //n1 is a comment")]
    [InlineData("${base}//n1", "/srv//n1 has two readings: write \"/srv/n1\" for that folder, or \"/srv\" if //n1 is a comment")]
    [InlineData("data#1", "data#1 has two readings: write \"data#1\" for that folder, or \"data\" if #1 is a comment")]
    [InlineData("\"${HOME}/data\"", "${HOME}/data has two readings: write ${HOME}\"/data\" for the value of the variable, or \"./${HOME}/data\" for a folder with exactly that name")]
    [InlineData("\"/srv/$NODE\"", "/srv/$NODE has two readings: write \"/srv/\"${NODE} for the value of the variable, or \"/srv/./$NODE\" for a folder with exactly that name")]
    [InlineData("\"file:///srv/n1\"", "file:///srv/n1 has two readings: write \"/srv/n1\" for that path, or \"./file:///srv/n1\" for a folder with exactly that name")]
    [InlineData("\"data\\\\n1\"", "data\\n1 has two readings: write \"data/n1\" for nested folders, or \"./data\\\\n1\" for a folder with exactly that name")]
    public void A_name_with_two_readings_is_refused_and_each_form_is_shown(string written, string message)
    {
        if (written.Contains('\\'))
            Needs.Unix("where a backslash can be part of a name");
        if (OperatingSystem.IsWindows() && written.Contains('~'))
            message = message.Replace("HOME", "USERPROFILE", StringComparison.Ordinal);
        var file = Write(written);

        Assert.Equal($"actors.data-directory = {message} ({file}:4)", Assert.Throws<ConfigurationException>(() => ReplicationOptions.Read(ConfigFile.Load(file))).Message);
    }

    [Theory]
    [InlineData("data/n1 // the data", "data/n1")]
    [InlineData("data/n1# the data", "data/n1")]
    [InlineData("\"data/n1\"//the data", "data/n1")]
    [InlineData("${base}\"/n1\"", "/srv/n1")]
    [InlineData("\"./~/data\"", "./~/data")]
    [InlineData("\"/srv/./$NODE\"", "/srv/./$NODE")]
    [InlineData("\"./'data'\"", "./'data'")]
    [InlineData("\"bob's data~1\"", "bob's data~1")]
    [InlineData("dé", "dé")]
    public void A_name_with_one_reading_is_accepted(string written, string folder)
    {
        var options = ReplicationOptions.Read(ConfigFile.Load(Write(written)));

        Assert.Equal(folder, options.DataDirectory);
        Assert.Null(options.Warning);
    }

    [SkippableFact]
    public void A_folder_with_data_is_used_even_with_an_odd_name_and_a_warning_is_logged()
    {
        Needs.Unix("where a full path needs no quotes");
        var folder = Path.Combine(_folder.Root, "data");
        Directory.CreateDirectory(Path.Combine(folder, "store"));

        var options = ReplicationOptions.Read(ConfigFile.Load(Write($"{folder}//n1")));

        Assert.Equal(folder, options.DataDirectory);
        Assert.StartsWith($"actors.data-directory = {folder}//n1 is read as the folder {folder}, because that contains data; it has two readings: ", options.Warning, StringComparison.Ordinal);
    }

    /// <summary>The first release read é of such a file as U+FFFD, and made a folder of that name.</summary>
    [Fact]
    public void Data_that_was_stored_while_the_file_had_another_encoding_is_found()
    {
        Directory.CreateDirectory(Path.Combine(_folder.Root, "d\uFFFD", "store"));

        var options = ReplicationOptions.Read(ConfigFile.Load(Write($"\"{_folder.Root.Escaped()}/dé\"")));

        Assert.Equal(Path.Combine(_folder.Root, "d\uFFFD"), options.DataDirectory);
        Assert.Contains("is used; rename it while the node is stopped", options.Warning, StringComparison.Ordinal);
    }

    public void Dispose() => _folder.Dispose();

    private string Write(string dataDirectory)
    {
        var file = Path.Combine(_folder.Root, "node.conf");
        File.WriteAllText(file, $"actors {{\n  cluster = demo\n  node = n1\n  data-directory = {dataDirectory}\n  nodes.n1 = \"127.0.0.1:4051\"\n  groups.default {{ }}\n}}\nbase = /srv\n", Encoding.UTF8);
        return file;
    }
}
