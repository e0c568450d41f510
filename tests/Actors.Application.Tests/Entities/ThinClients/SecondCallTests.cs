using Akka.Configuration;
using Akka.Hosting;
using Microsoft.Extensions.Hosting;

namespace Actors.Application.Tests.FrontEnds;

public sealed class SecondCallTests
{
    [Theory]
    [InlineData("AddActorsClient", "AddActorsClient", "AddActorsClient follows another call of")]
    [InlineData("AddActors", "AddActorsClient", "AddActorsClient follows another call of")]
    [InlineData("AddActorsClient", "AddActors", "AddActors follows another call of")]
    [InlineData("AddActorsClient", "AddReplication", "AddReplication follows another call of")]
    [InlineData("AddAkka", "AddActorsClient", "AddActorsClient adds a second actor system: beside AddAkka")]
    [InlineData("AddAkka", "AddActors", "AddActors adds a second actor system: beside AddAkka")]
    public void The_refusal_of_a_second_call_names_that_call_and_its_cause(string first, string second, string refusal)
    {
        var builder = Host.CreateEmptyApplicationBuilder(settings: null);
        Call(builder, first);

        Assert.StartsWith(refusal, Assert.Throws<ConfigurationException>(() => Call(builder, second)).Message);
    }

    private static object Call(HostApplicationBuilder builder, string call) => call switch
    {
        "AddActors" => builder.AddActors("diary"),
        "AddActorsClient" => builder.AddActorsClient("diary"),
        "AddReplication" => builder.Services.AddReplication(builder.Configuration),
        _ => builder.Services.AddAkka("diary", _ => { }),
    };
}
