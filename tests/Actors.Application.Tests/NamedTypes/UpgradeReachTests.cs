using Actors.Application.Tests.Contracts;
using Actors.TestKit;
using Akka.Configuration;

namespace Actors.Application.Tests.Upgrading;

[Gate]
public sealed class UpgradeReachTests
{
    private const string Types = """
        [Name("old")] public record Old(int Euros);
        [Name("new")] public record New(long Cents);
        public static class Program
        {
            public static void Declare(ActorsBuilder shop) => shop.Upgrade<Old, New>(old => new(100L * old.Euros))/*more*/;
        }
        """;

    private const string Outer = """[Name("outer")] public record Outer(New[] Prices);""";

    [Theory]
    [InlineData(Outer, "", "only a value inside Outer: upgrade that type")]
    [InlineData("""[Name("get")] public record Get : IRequest<New>;""", "", "only a reply")]
    [InlineData("", """.AddTopic<New>("prices")""", "only a message of a topic")]
    [InlineData("""class M : StateMachine<int, int> { protected override int Apply(int c) => List<New>("a").Count(); }""", "", "machine M")]
    public async Task An_upgrade_that_could_never_act_fails_the_start(string types, string calls, string use)
    {
        var refusal = await Assert.ThrowsAsync<ConfigurationException>(() => StartAsync(Types.Replace("/*more*/", calls) + types));

        Assert.Contains("the upgrade of Old could never act, because New is ", refusal.Message);
        Assert.Contains(use, refusal.Message);
    }

    [Fact]
    public async Task An_event_may_be_a_value_inside_another_type_too()
    {
        const string Reader = "class Reader { long Read(object change) => change is New price ? price.Cents : 0; }";

        Assert.Null(await Record.ExceptionAsync(() => StartAsync(Types + Outer + Reader)));
    }

    private static async Task StartAsync(string source)
    {
        var declare = CompiledCode.DeclarationIn(CompiledCode.Of(source));
        await using var app = new DiaryApp("Production", [], builder => builder.AddActors("diary", declare).Services.AddTestNode());
        await app.StartAsync();
    }
}
