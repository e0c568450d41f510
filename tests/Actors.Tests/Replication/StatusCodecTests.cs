using Actors.Replication;
using Actors.Wire;
using CsCheck;

namespace Actors.Tests.ReplicationTests;

public sealed class StatusCodecTests
{
    private static readonly ReplicaStatus Plain = new(
        new("stock"), new("n1"), ReplicaRole.Primary, default, 0, 0, 0, new("n1"), [], [], "",
        new Dictionary<string, string> { ["pid"] = "17" });

    [Fact]
    public void Conditions_and_levels_are_read_back_and_become_neither_labels_nor_a_backlog() =>
        Gen.Select(Gen.Int[0, 1_000], Gen.Int[1, 255].Nullable(), Gen.Int[1, 255], Gen.Int[0, 255].Nullable(), Gen.Int[0, 2])
            .Sample((flags, level, highest, machine, tail) =>
            {
                var sent = Plain with
                {
                    Condition = "new words",
                    Conditions = (ReplicaCondition)flags,
                    Level = level,
                    HighestLevel = highest,
                    HighestMachineLevel = machine,
                    Purge = tail > 0 ? new PurgeStatus(1, "", true, 0) : null,
                    Backlog = tail > 1 ? new BacklogStatus(1, 2, 3, 4, default) : null,
                };
                var writer = new ByteWriter();
                StatusCodec.Write(writer, sent);

                var read = Read(writer);

                Assert.Equal((sent.Conditions, sent.Backlog), (read.Conditions, read.Backlog));
                Assert.Equal((level, highest, machine), (read.Level, read.HighestLevel, read.HighestMachineLevel));
                Assert.Equal(Plain.Labels, read.Labels);
            });

    [Fact]
    public void The_facts_of_a_disk_are_read_back_and_become_no_labels()
    {
        var sent = Plain with
        {
            Members = [new("n1"), new("n2"), new("n3")],
            Trailing = [new("n2"), new("n3")],
            Space = new(0, 1L << 40, 1L << 33),
            SyncTime = TimeSpan.FromMicroseconds(250),
            FetchedBytes = 0,
        };
        var writer = new ByteWriter();
        StatusCodec.Write(writer, sent);

        var read = Read(writer);

        Assert.Equal((sent.Space, sent.SyncTime, sent.FetchedBytes), (read.Space, read.SyncTime, read.FetchedBytes));
        Assert.Equal(sent.Trailing, read.Trailing);
        Assert.Equal(Plain.Labels, read.Labels);
    }

    [Theory]
    [InlineData(0, 1)]
    [InlineData(21, 3)]     // nodes, size, rate, no mode
    [InlineData(22, 4)]     // and no purge, as from a replica that is out of service
    public void The_highest_level_of_an_older_node_follows_from_its_last_field(int laterBytes, int level)
    {
        var status = OfOlderNode("", "", laterBytes);

        Assert.Equal(level, status.HighestLevel);
        Assert.Null(status.Level);
    }

    private static ReplicaStatus OfOlderNode(string fault, string condition, int laterBytes)
    {
        var writer = new ByteWriter();
        writer.Text("n1");
        writer.Raw(new byte[1 + (4 * sizeof(long))]);       // role, epoch, indexes
        writer.Text("n1");
        Fields.WriteNodes(writer, []);
        Fields.WriteNodes(writer, []);
        writer.Text(fault);
        writer.Int32(0);        // labels
        writer.Text(condition);
        writer.Raw(new byte[1 + sizeof(long)]);     // no check, last epoch
        Fields.WriteLosses(writer, []);
        writer.Raw(new byte[1 + laterBytes]);
        return Read(writer);
    }

    private static ReplicaStatus Read(ByteWriter writer)
    {
        var reader = new ByteReader(writer.ToArray());
        return StatusCodec.Read(ref reader, Plain.Group);
    }
}
