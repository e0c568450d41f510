using Actors.Hosting;
using Akka.Configuration;

namespace Actors.Tests.BackupTests;

/// <summary>This project must not refer to Actors.Backups.S3.</summary>
public sealed class MissingPackageTests
{
    [Fact]
    public void An_application_without_the_package_for_S3_is_told_to_add_it()
    {
        var options = new ReplicationOptions { Cluster = "test", Node = "n1", DataDirectory = "data/n1", InitialNodes = ["n1"] };
        options.RestoreFrom = "s3://stale";
        Assert.Null(options.Warning);

        options.Backup = new() { To = "s3://bucket" };

        Assert.Equal(
            "actors.backup.to: s3:// needs the package Actors.Backups.S3: add it to the application",
            Assert.Throws<ConfigurationException>(() => options.Warning).Message);
    }
}
