using System.IO.Compression;
using Actors.Tests.ClusteringTests;

namespace Actors.Tests.BackupTests;

/// <summary>The archive has two results of <see cref="BackupStory.BeginAndBackUp"/>. Never make it again: users have such files.</summary>
public sealed class StoredBackupTests : BackupStory
{
    [Theory]
    [InlineData(0)]
    [InlineData(32)]
    public void Format_1_is_restored(int keyBytes)
    {
        using var archive = ZipFile.OpenRead(ManualPage.FileOf("tests/Actors.Tests/Backups/format-1.zip"));
        foreach (var entry in archive.Entries)
        {
            using var file = entry.Open();
            file.ReadExactly(Bucket.Files[entry.FullName] = new byte[entry.Length]);
        }

        Bucket.Key = new byte[keyBytes];
        Begin();
        Cluster["n1"].Machine.Clock.WallOffset += TimeSpan.FromDays(2);

        Cluster.Await(Restore(new() { Backup = Bucket.Backups.Single(backup => backup.IsEncrypted == keyBytes > 0).Id }));

        Cluster.ShouldRead("saved");
    }
}
