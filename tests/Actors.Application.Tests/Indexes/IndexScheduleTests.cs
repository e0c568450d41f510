using Actors.Museum;
using Actors.Swarms;
using Actors.TestKit;

namespace Actors.Application.Tests.Indexes;

public sealed class IndexScheduleTests
{
    [Fact]
    public void In_any_schedule_a_key_has_one_holder_and_a_ready_index_equals_its_states()
    {
        foreach (var seed in SeedsAttribute.Swept(100))
            Assert.Null(IndexSchedules.Swarm.Run(seed, new SwarmOptions(), null, new SimulationOptions()).Failure);
    }
}
