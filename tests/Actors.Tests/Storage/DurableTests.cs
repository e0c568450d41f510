using System.Text.RegularExpressions;
using Actors.Storage;

namespace Actors.Tests.StorageTests;

public sealed partial class DurableTests
{
    [SkippableFact]
    public void A_sync_that_fails_is_reported_with_the_file()
    {
        Needs.Linux("where fsync of /dev/null fails");
        using var file = new FileStream("/dev/null", FileMode.Open, FileAccess.Write, FileShare.ReadWrite);
        Assert.StartsWith("fsync of /dev/null: ", Assert.Throws<IOException>(() => Durable.Sync(file)).Message, StringComparison.Ordinal);
    }

    [Fact, Gate, Trait("Part", "checks")]
    public void No_file_of_the_product_syncs_through_the_runtime_which_hides_a_failure()
    {
        var syncing = Directory.EnumerateFiles(ManualPage.FileOf("src"), "*.cs", SearchOption.AllDirectories)
            .Where(file => UncheckedSync().IsMatch(File.ReadAllText(file)));
        Assert.Empty(syncing);
    }

    [GeneratedRegex(@"flushToDisk|\.Flush\(true", RegexOptions.IgnoreCase)]
    private static partial Regex UncheckedSync();
}
