namespace Actors.Cluster.Tests;

/// <summary>Gives a copy of the template a projection that counts the carts with each item. It throws for the item "poison".</summary>
internal static class TemplateProjection
{
    public const string Route = "/tally/tea";

    public static void AddTo(string project, string ownNamespace)
    {
        File.WriteAllText(Path.Combine(project, "Tally.cs"), $$"""
            using Actors;
            using Actors.Replication;
            using Actors.Typed;

            namespace {{ownNamespace}};

            public sealed record CartsWith(string Item) : IQuery<long>;

            [StateMachineName("carts-with-items")]
            public sealed class Tally : StateMachine<ItemAdded, long>, IProjection<Cart, ItemAdded>, IAnswers<CartsWith, long>
            {
                protected override bool RunsOnce => true;

                private StateDictionary<string, long> Carts => Dictionary<string, long>("carts");

                public ItemAdded? CommandOf(ProjectedEvent change) =>
                    change.Event is ItemAdded { Item: "poison" } ? throw new FormatException("no poison") : change.Event as ItemAdded;

                public long Answer(CartsWith query) => Carts.GetValueOrDefault(query.Item);

                protected override long Apply(ItemAdded command) => Carts[command.Item] = Carts.GetValueOrDefault(command.Item) + 1;
            }
            """);
        const string Ending = """
            app.MapGet("/tally/{item}", async (string item, Actors.Typed.TypedGroup<ItemAdded, long> tally) =>
                new { Carts = await tally.QueryAsync(new CartsWith(item)) });
            app.Run();
            """;
        var program = Path.Combine(project, "Program.cs");
        File.WriteAllText(program, File.ReadAllText(program)
            .Replace("""<Cart>("carts")""", """<Cart>("carts").AddProjection<Tally>("tally")""", StringComparison.Ordinal)
            .Replace("app.Run();", Ending, StringComparison.Ordinal));
    }
}
