using System.Text;
using Actors.Clustering;
using Actors.Hosting;
using Actors.Replication.Operations;
using Akka.Configuration;

namespace Actors.Tests.HostingTests;

public sealed class BackupSettingsTests : IDisposable
{
    private const string Key = "0123456789abcdef0123456789abcdef";

    private readonly string _file = Path.GetTempFileName();

    public void Dispose() => File.Delete(_file);

    [Theory]
    [InlineData("backup.every = 1h", "actors.backup.to is missing")]
    [InlineData("backup { to = b, every = 0 }", "actors.backup.every must be at least 1 s")]
    [InlineData("backup { to = b, keep = 0 }", "actors.backup.keep must be above 0")]
    [InlineData("backup { to = b, keep = 7 }", "actors.backup.keep = 7 has no unit")]
    [InlineData("backup.hold-limit = 11s", "actors.backup.hold-limit must be from 1 ms to 10 s")]
    [InlineData("backup.to = \"~/b\"", "actors.backup.to would make a folder with the very name ~:")]
    [InlineData("backup.to = data/b", "actors.backup.to is inside actors.data-directory")]
    [InlineData("backup.to = \"gs://b\"", "actors.backup.to: write a folder, or")]
    [InlineData("backup.to = \"s3://user:secret@b\"", "actors.backup.to: an address in S3 is")]
    [InlineData("backup.to = \"s3://b/../c\"", "actors.backup.to: an address in S3 is")]
    [InlineData("backup { to = \"s3://b\", endpoint = \"http://s3.test\" }", "actors.backup.to: the endpoint has no TLS")]
    [InlineData("backup { to = \"s3://b\", endpoint = \"https://a:secret@s3.test\" }", "actors.backup.to: the endpoint must be like")]
    [InlineData("backup { to = b, endpoint = \"https://s3.test\" }", "actors.backup.endpoint is for S3")]
    [InlineData("backup { to = b, key-file = gone }", "actors.backup.key-file: the key file gone does not exist")]
    [InlineData("restore-skip = [a]", "actors.restore-skip needs actors.restore-from")]
    [InlineData("restore-map.a = b", "actors.restore-map needs actors.restore-from")]
    [InlineData("restore-from = old, restore-map.a = actors.root", "actors.restore-map takes names of your own groups")]
    [InlineData("restore-from = old, restore-map.a = b, restore-skip = [a]", "actors.restore-skip and map both name 'a'")]
    [InlineData("restore-backup = 1", "actors.restore-backup needs actors.restore-from")]
    [InlineData("backup.increment-every = 1 min", "actors.backup.to is missing")]
    [InlineData("backup { to = b, every = 1 min, increment-every = 1 min }", "actors.backup.increment-every must be at least 1 s, and")]
    [InlineData("backup { to = b, increment-every = 1 }", "actors.backup.increment-every = 1 has no unit")]
    [InlineData("restore-from = old, restore-time = \"2027-01-31 14:06\"", "actors.restore-time is '2027-01-31 14:06': write a date")]
    [InlineData("restore-time = \"2027-01-31T14:06Z\"", "actors.restore-time needs actors.restore-from")]
    [InlineData("restore-cluster = shop", "actors.restore-cluster needs actors.restore-from")]
    [InlineData("restore-from = old, restore-backup = 1, restore-cluster = shop", "actors.restore-backup names one point already")]
    public void A_wrong_setting_is_refused_with_its_name(string settings, string line)
    {
        var message = Assert.Throws<ConfigurationException>(() => PlanOf(settings)).Message;

        Assert.StartsWith(line, message, StringComparison.Ordinal);
        Assert.DoesNotContain("secret", message, StringComparison.Ordinal);
    }

    [Fact]
    public void All_settings_reach_the_plan()
    {
        File.WriteAllText(_file, Key);

        var plan = PlanOf($$"""
            backup { to = "s3://b/shop/", endpoint = "insecure-http://s3.test", key-file = "{{_file.Escaped()}}" }
            backup { every = 1h, keep = 7d, bytes-per-second = 0, hold-limit = 10s }
            restore-from = old, restore-backup = 1-a, restore-skip = [mails], restore-map { "old.stock" = new.stock }
            """);

        Assert.Equal(("s3://b/shop", Path.GetFullPath("old"), "1-a"), (plan.To!.Name, plan.RestoreFrom!.Name, plan.Restore!.Backup));
        Assert.Equal(("mails", "new.stock"), (plan.Restore.Skip.Single(), plan.Restore.Map["old.stock"]));
        Assert.Equal([1, 7, 0, 10], [plan.Every?.TotalHours, plan.Keep?.TotalDays, plan.BytesPerSecond, plan.HoldLimit.TotalSeconds]);
        Assert.NotEmpty(plan.To.Cipher.KeyId);
        Assert.Equal(plan.To.Cipher.KeyId, plan.RestoreFrom.Cipher.KeyId);
    }

    [Fact]
    public void Increments_bring_a_daily_backup_and_a_restore_takes_a_time_and_a_cluster()
    {
        var plan = PlanOf("""
            backup { to = b, increment-every = 1 min }
            restore-from = old, restore-time = "2027-01-31T15:06+01:00", restore-cluster = shop
            """);

        Assert.Equal([1, 1], [plan.IncrementEvery?.TotalMinutes, plan.Every?.TotalDays]);
        Assert.Equal((new DateTimeOffset(2027, 1, 31, 14, 6, 0, TimeSpan.Zero), "shop"), (plan.Restore!.Time, plan.Restore.Cluster));
    }

    [Theory]
    [InlineData("restore-from = gone", "the folder does not exist")]
    [InlineData("restore-from = \"gs://b\"", "write a folder")]
    [InlineData("restore-from = old, backup.key-file = gone", "the key file gone does not exist")]
    public async Task A_wrong_source_of_a_restore_fails_only_when_it_is_read(string settings, string line)
    {
        var source = PlanOf(settings).RestoreFrom!;

        var failure = await Assert.ThrowsAsync<OperationFailedException>(() => source.ListAsync());
        Assert.Contains(line, failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_client_node_skips_the_settings() =>
        Assert.Null(Read("seeds = [\"127.0.0.1:1\"], backup { to = \"~/b\", key-file = gone }\nrestore-from = gone").Warning);

    [Theory]
    [InlineData("us-ascii", "\n")]
    [InlineData("utf-8", " \r\n")]
    [InlineData("utf-16", "\r\n")]
    public void A_key_of_text_survives_an_editor(string encoding, string end)
    {
        File.WriteAllText(_file, Key.Insert(16, end.TrimStart(' ')) + end, Encoding.GetEncoding(encoding));

        Assert.Equal(Encoding.ASCII.GetBytes(Key), BackupKeys.Read(_file));
    }

    [Fact]
    public void A_binary_key_counts_byte_for_byte()
    {
        byte[] key = [0xEF, 0xBB, 0xBF, .. new byte[28], (byte)'\n'];
        File.WriteAllBytes(_file, key);

        Assert.Equal(key, BackupKeys.Read(_file));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(31)]
    [InlineData(4097)]
    public void A_key_of_a_wrong_size_is_refused(int length)
    {
        File.WriteAllText(_file, new string('k', length) + "\n");

        Assert.Contains("32 to 4096 bytes", Assert.Throws<IOException>(() => BackupKeys.Read(_file)).Message, StringComparison.Ordinal);
    }

    private static BackupPlan PlanOf(string settings) =>
        Read($"node = n1, data-directory = data, initial-nodes = [n1]\n{settings}").Validated().Backups;

    private static ReplicationOptions Read(string settings) =>
        ReplicationOptions.ReadUnchecked(ConfigurationFactory.ParseString($"actors {{\ncluster = demo\n{settings}\n}}"), null);
}
