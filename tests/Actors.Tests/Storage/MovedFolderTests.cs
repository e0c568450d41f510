using Actors.Storage;

namespace Actors.Tests.StorageTests;

/// <summary>What a data folder meets on other operating systems.</summary>
public sealed class MovedFolderTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact, Gate]
    public async Task The_files_that_macOS_adds_to_an_archive_are_left_alone()
    {
        using (var first = _folder.OpenStore())
        {
            first.Append(1, 10);
            await first.EraseAsync();
        }

        var added = new DirectoryInfo(_folder.Data).GetFiles("*", SearchOption.AllDirectories)
            .Select(file => Path.Combine(file.DirectoryName!, "._" + file.Name)).ToList();
        added.ForEach(file => File.WriteAllText(file, "attributes"));

        using var store = _folder.OpenStore();
        store.Append(11, 20);
        await store.EraseAsync();
        Assert.Equal(20, store.Entries());
        Assert.All(added, file => Assert.Equal("attributes", File.ReadAllText(file)));
    }

    [Fact]
    public void A_folder_opens_under_a_name_with_spaces_and_letters_of_other_scripts()
    {
        using (var first = _folder.OpenStore())
            first.Append(1, 10);
        var moved = Path.Combine(_folder.Root, "Jürgen 山田");
        Durable.Rename(_folder.Data, moved);

        using var store = RocksDbStore.Open(moved, TemporaryFolder.Identity, new Random(1));
        Assert.Equal(10, store.Entries());
    }

    [Fact, Gate]
    public async Task The_newest_manifest_is_the_one_in_use_also_after_a_crash_left_another()
    {
        _folder.OpenStore().Dispose();
        await File.WriteAllBytesAsync(Path.Combine(_folder.Database, "MANIFEST-000500"), []);
        using var store = _folder.OpenStore();
        Assert.Equal(InUse(), ManifestLength.Newest(_folder.Database));
        await store.EraseAsync();
        Assert.Equal(InUse(), ManifestLength.Newest(_folder.Database));

        string InUse() => File.ReadAllText(Path.Combine(_folder.Database, "CURRENT")).TrimEnd();
    }
}
