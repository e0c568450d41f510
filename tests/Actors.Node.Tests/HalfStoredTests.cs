using Actors.Hosting.Http;
using Actors.Node.Commands;

namespace Actors.Node.Tests;

public sealed class HalfStoredTests
{
    [Theory]
    [InlineData("persistence persistence-2!", true)]
    [InlineData("persistence! persistence-2 persistence-3", true)]
    [InlineData("persistence!", false)]
    [InlineData("persistence persistence-2 other!", false)]
    public void The_status_warns_of_half_transactions_after_a_loss_in_a_journal_of_several_groups(string names, bool warns)
    {
        var groups = Array.ConvertAll(names.Split(' '), name => new GroupEntry(name.TrimEnd('!'), "primary-backup", Epoch: 2, "n1", [])
        {
            DataLoss = name.EndsWith('!') ? [new LossEntry(Epoch: 1, Index: 7, AtLeast: 0)] : [],
        });

        Assert.Equal(warns ? ["persistence"] : [], StatusCommand.HalfStored(groups).Select(line => line.Split(' ')[1]));
    }
}
