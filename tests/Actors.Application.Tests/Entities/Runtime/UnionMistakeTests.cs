using Actors.Application.Tests.Contracts;
using Actors.Application.Tests.Durable;
using Akka.Configuration;
using Microsoft.Extensions.Hosting;

namespace Actors.Application.Tests.Unions;

/// <summary>The compiler or the start names each mistake with a union or a closed class.</summary>
[Gate]
public sealed class UnionMistakeTests : NotebookTest
{
    private const string Shop = """
        [Name("shop-added")] public record Added(int Count) : Base;
        [Name("shop-removed")] public record Removed(int Number) : Base;
        [Name("shop-add")] public record Add : IRequest<long>;
        public closed record Base;
        public union Either(Added, Removed);
        public class Cart : Entity<long>.WithEvents<Either>, IHandles<Add, long>
        {
            public long Handle(Add add) { Record(new Added(1)); return State; }
            protected override long Apply(long sum, Either change) => change switch { Added a => sum + a.Count, Removed => 0 };
        }
        public static class Program { public static void Declare(ActorsBuilder shop) => shop.AddEntity<Cart>("carts", shards: 1); }
        """;

    public static TheoryData<string> Forms => ["Either", "Base"];

    [Theory]
    [MemberData(nameof(Forms))]
    public void The_compiler_names_an_event_that_Apply_forgets(string events)
    {
        Assert.Empty(CompiledCode.ProblemsOf(With(events)));

        Assert.Matches("CS8509.*'Removed' is not covered", Assert.Single(CompiledCode.ProblemsOf(With(events, ", Removed => 0", ""))));
    }

    [Theory]
    [MemberData(nameof(Forms))]
    public void The_compiler_refuses_to_record_another_type(string events) => Assert.Matches(
        "error.*none of the entity's events", Assert.Single(CompiledCode.ProblemsOf(With(events, "new Added(1)", "add"))));

    [Theory]
    [MemberData(nameof(Forms))]
    public async Task An_event_without_a_name_fails_the_start(string events) =>
        Assert.Contains("Removed has no declared name", await RefusalAsync(With(events, """[Name("shop-removed")]""", "")));

    [Theory]
    [InlineData("""[Name("m")] public record M(Either Change);""", "M.Change is the union Either, whose cases JSON cannot tell apart")]
    [InlineData("""public union N(int, long); [Name("m")] public record M(N?[] All);""", "M.All[] is the union N, whose cases")]
    [InlineData("""public union A(int, string); public union B(A, bool); [Name("m")] public record M(B B);""", "M.B is the union B")]
    [InlineData("""public union U(Base, string); [Name("m")] public record M(U U);""", "M.U is the abstract Base")]
    [InlineData("""public union R(Added, int[]); [Name("m")] public record M : IRequest<R>;""", "Int32[], has no declared name")]
    public async Task A_union_that_could_not_be_read_fails_the_start(string type, string refusal) =>
        Assert.Contains(refusal, await RefusalAsync(Shop + type));

    [Fact]
    public async Task An_Apply_that_looks_for_a_union_in_an_object_fails_the_start()
    {
        var source = Shop.Replace(".WithEvents<Either>", "")
            .Replace("Either change) => change switch", "object change) => change is not Either known ? sum : known switch");

        Assert.Contains("Cart: 'is Either' never matches", await RefusalAsync(source));
    }

    [Theory]
    [InlineData("change.Event is Either known && known is Added")]
    [InlineData("Helper.IsKnown(change.Event)")]
    [InlineData("System.Linq.Enumerable.Any(System.Linq.Enumerable.OfType<Either>(new[] { change.Event }))")]
    public async Task A_projection_that_looks_for_a_union_in_an_object_fails_the_start(string condition)
    {
        var source = Shop.Replace("shards: 1)", """shards: 1).AddProjection<Mailer>("mails")""") + $$"""
            public static class Helper { public static bool IsKnown(object change) => change is Either; }
            public class Mailer : AtLeastOnceProjection<Cart>
            {
                protected override async Task HandleAsync(ProjectedEvent change, System.Threading.CancellationToken stop)
                {
                    if ({{condition}})
                        await Task.Yield();
                }
            }
            """;

        Assert.Contains("the projection 'mails': 'is Either' never matches", await RefusalAsync(source));
    }

    [Fact]
    public async Task A_union_as_the_state_needs_an_initial_case()
    {
        var source = Shop.Replace("AddEntity<Cart>", "AddEntity<Door>") + """
            public class Door : Entity<Either> { protected override Either Apply(Either state, object change) => state; }
            """;

        Assert.Contains("override Initial", await RefusalAsync(source));
    }

    [Theory]
    [InlineData("StateMachine<Either, int>", "int Apply(Either command) => 0")]
    [InlineData("StateMachine<int, Either>", "Either Apply(int command) => new Added(1)")]
    [InlineData("StateMachine<int, int>", """int Apply(int command) => List<Either>("all").Count""")]
    public async Task A_node_ends_when_JSON_could_not_read_a_union_of_its_state_machine(string baseClass, string apply)
    {
        await using var cluster = new MixedCluster();
        var machine = $$"""public class Sales : {{baseClass}} { protected override {{apply}}; }""";
        var source = Shop.Replace("""AddEntity<Cart>("carts", shards: 1)""", """AddGroup<Sales>("sales")""") + machine;

        var node = await cluster.StartNodeAsync(Declare(source));

        await node.LogsAsync("the state machine of 'sales' cannot use Either: Either is the union Either, whose cases JSON cannot tell");
        var lifetime = node.Get<IHostApplicationLifetime>();
        await Eventually.TrueAsync("the host stops", () => lifetime.ApplicationStopping.IsCancellationRequested);
    }

    private static string With(string events, string old = "Cart", string replacement = "Cart") =>
        Shop.Replace("<Either>", $"<{events}>").Replace("Either change", $"{events} change").Replace(old, replacement);

    private static Action<ActorsBuilder> Declare(string source) => CompiledCode.DeclarationIn(CompiledCode.Of(source));

    private async Task<string> RefusalAsync(string source) =>
        (await Assert.ThrowsAsync<ConfigurationException>(() => StartAsync(Declare(source)))).Message;
}
