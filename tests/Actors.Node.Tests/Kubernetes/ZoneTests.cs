using Actors.Node.Kubernetes;

namespace Actors.Node.Tests.Kubernetes;

public sealed class ZoneTests
{
    [Theory]
    [InlineData("eu", "eu-1a", "actors.zone = \"eu/eu-1a\"\n")]
    [InlineData("eu", null, "actors.zone = \"eu\"\n")]
    [InlineData(null, "a", "actors.zone = \"default/a\"\n")]
    [InlineData("", null, "")]
    public void A_machine_may_lack_either_label(string? region, string? zone, string expected) =>
        Assert.Equal(expected, KubernetesCommand.ZoneSetting(region, zone));
}
