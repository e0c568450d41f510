using Actors.Replication;
using CsCheck;

namespace Actors.Tests.ReplicationTests;

public sealed class ArenaTests
{
    [Fact]
    public void Later_records_do_not_change_earlier_records() =>
        Gen.OneOf(Gen.Byte.Array[0, 40], Gen.Byte.Array[1_000, 1_050]).Array[0, 100].Sample(records =>
        {
            var arena = new Arena();
            var kept = Array.ConvertAll(records, record => arena.Keep(record));
            Assert.Equal(records.Select(Convert.ToHexString), kept.Select(record => Convert.ToHexString(record.Span)));
        });
}
