using Actors.Backups;
using Actors.Membership;
using Actors.Replication;
using Actors.Replication.KeyValue;
using Actors.Replication.Operations;
using CsCheck;

namespace Actors.Tests.ReplicationTests;

public sealed class GroupDescriptorTests
{
    [Theory]
    [InlineData("stock", "", "Application", "")]
    [InlineData("orders.s10001", "", "Shard", "orders")]
    [InlineData("actors.cluster", "", "Metadata", "")]
    [InlineData("actors.order.chat.s1", "", "Order", "")]
    [InlineData("my-events", MachineNames.Journal, "Journal", "my-events")]
    [InlineData("my-events-2", MachineNames.Journal, "Journal", "my-events")]
    [InlineData("events-1", MachineNames.Journal, "Journal", "events-1")]
    [InlineData("events-2", MachineNames.KeyValue, "Application", "")]
    public void Names_give_the_kind_and_the_owner(string group, string machine, string kind, string owner)
    {
        var descriptor = GroupDescriptor.FromName(new GroupId(group), machine);

        Assert.Equal((kind, owner), (descriptor.Kind.ToString(), descriptor.Owner));
    }

    [Fact]
    public void A_group_of_the_program_is_no_shard_only_because_of_its_name()
    {
        var descriptor = GroupDescriptor.Of(new GroupId("aws.s3"), () => new KeyValueMachine());

        Assert.Equal((GroupKind.Application, true, false), (descriptor.Kind, descriptor.HasKeys, descriptor.HasLeases));
    }

    [Theory]
    [InlineData(MachineNames.Journal, true)]
    [InlineData(MachineNames.KeyValue, false)]
    public void A_further_group_of_a_journal_has_the_journals_state_machine(string machine, bool isIncluded) =>
        Assert.Equal(isIncluded, new BackupSelection(BackupScope.Journal, "events").Includes(new SavedPart("events-2", machine, 1, 1)));

    [Fact]
    public void Any_name_of_a_state_keeps_its_text()
    {
        string[] words = ["shard of ", ": ", ":", " ", "a"];
        var texts = Gen.Int[0, words.Length - 1].Array[0, 6].Select(picks => string.Concat(picks.Select(pick => words[pick])));

        texts.Sample(text => StateName.Parse(text).ToString() == text);
    }

    [Fact]
    public void Type_arguments_count_in_a_name_and_their_versions_do_not()
    {
        var names = MachineNames.Of(typeof(Dictionary<string, List<int>>));

        Gen.Int[0, 99].Sample(major => names.Accepts(names.Name.Replace("Version=", $"Version={major}", StringComparison.Ordinal)));
        Assert.False(names.Accepts(typeof(Dictionary<string, List<long>>).FullName!));
    }

    [Fact]
    public void An_empty_name_is_refused()
    {
        Assert.Throws<ArgumentException>(() => new StateMachineNameAttribute(""));
        Assert.Throws<ArgumentException>(() => new StateMachineNameAttribute("stock", " "));
    }
}
