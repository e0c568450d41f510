using System.Diagnostics;
using System.Text.RegularExpressions;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace Actors.Application.Tests;

/// <summary>Compiles the C# in the manual. The test is in this project because the project references the packages that the snippets use.</summary>
/// <remarks>A snippet with using directives must compile by itself. Any other snippet gets the usual namespaces, the types of its page, and the names in <see cref="Given"/>.</remarks>
[Trait("Part", "manual")]
public sealed partial class SnippetTests
{
    private const string Implicit =
        "System System.Collections.Generic System.IO System.Linq System.Net.Http System.Threading System.Threading.Tasks";

    private const string Web =
        "Microsoft.AspNetCore.Builder Microsoft.AspNetCore.Hosting Microsoft.AspNetCore.Http Microsoft.Extensions.DependencyInjection";

    private const string Usual = """
        System.Buffers System.Text System.Text.Json.Serialization Microsoft.Extensions.DependencyInjection Microsoft.Extensions.Hosting
        Akka.Actor Akka.Cluster.Hosting Akka.Cluster.Hosting.SBR Akka.Configuration Akka.Hosting Akka.Persistence.Query Akka.Remote.Hosting
        Actors Actors.Carts Actors.Hosting Actors.Hosting.Configuration Actors.Membership Actors.Persistence Actors.Replication Actors.Replication.KeyValue Actors.Typed
        """;

    private const string ForProjections = "Actors.Persistence.Projections Akka.Persistence Npgsql System.Data.Common";

    /// <summary>The names that the text around the snippets introduces.</summary>
    private const string Given = """
        partial class Program
        {
            static IServiceCollection services;
            static AkkaConfigurationBuilder akka;
            static Microsoft.AspNetCore.Builder.WebApplicationBuilder builder;
            static ActorsBuilder actors;
            static KeyValueClient map;
            static ReplicationOptions options;
            static IReplication replication;
            static Actors.Broadcast.IBroadcast broadcast;
            static ActorSystem system, shop, desk, Sys;
            static IActorRef consumer, producer, probe;
            static Akka.Streams.IMaterializer materializer;
            static CancellationToken stopping;
            static byte[] command;
            static int seed;
            static string[] Nodes, others;
            static (int Sent, int[] Values) tally;
            static dynamic board;
            static void Show(object item) { }
            static IActorRef[] RefsTo(string[] names, object node) => [];
        }
        class Printer : ReceiveActor;
        class MyActor(IActorRef link) : ReceiveActor;
        class NaiveCounter(IActorRef[] others) : ReceiveActor;
        class Account : StateMachine<int, int> { protected override int Apply(int command) => 0; }
        class Board;
        """;

    private const string GivenOrder = "public abstract class Order : Entity<string>; public record Placed(string Customer);";

    private const string GivenForCache = """
        partial class Program
        {
            static WebApplicationBuilder builder;
            static WebApplication app;
            static HttpCacheOptions options;
            static string ListNews() => "";
        }
        """;

    private static readonly MetadataReference[] References =
        [.. ((string)AppContext.GetData("TRUSTED_PLATFORM_ASSEMBLIES")!).Split(Path.PathSeparator).Select(file => MetadataReference.CreateFromFile(file))];

    [Theory, Gate]
    [InlineData("docs/start/from-sql.md", "Npgsql")]
    [InlineData("docs/develop/changing-your-code.md", "Actors.Persistence.Projections")]
    [InlineData("docs/develop/client-nodes.md")]
    [InlineData(
        "docs/develop/embedding.md",
        "Actors.Hosting.Http Microsoft.AspNetCore.Builder Microsoft.AspNetCore.DataProtection.Repositories System.Xml.Linq")]
    [InlineData("docs/develop/entities.md", "Xunit")]
    [InlineData("docs/develop/front-ends.md")]
    [InlineData("docs/develop/indexes.md", "Microsoft.AspNetCore.Builder Xunit")]
    [InlineData("docs/develop/key-value.md")]
    [InlineData("docs/develop/keyspaces.md")]
    [InlineData("docs/develop/messages-and-timers.md")]
    [InlineData("docs/develop/named-types.md", "NodaTime.Serialization.SystemTextJson")]
    [InlineData(
        "docs/develop/persistence.md",
        "Actors.TestKit Microsoft.AspNetCore.Mvc.Testing Akka.Persistence "
        + "Akka.Persistence.Hosting Akka.Persistence.Journal Xunit")]
    [InlineData("docs/develop/payments.md")]
    [InlineData("docs/develop/personal-data.md", "Microsoft.AspNetCore.Builder")]
    [InlineData("docs/develop/projections.md", ForProjections, Given + GivenOrder)]
    [InlineData("docs/develop/requests.md", "Akka.Persistence")]
    [InlineData("docs/develop/simulator.md", "Actors.Simulator Actors.TestKit Xunit")]
    [InlineData(
        "docs/develop/state-machines.md", "Actors.Replication.Operations Actors.TestKit Microsoft.AspNetCore.Mvc.Testing Xunit")]
    [InlineData("docs/develop/transactions.md")]
    [InlineData("docs/operate/changing-protocols.md", "Actors.Clustering")]
    [InlineData("docs/operate/failover.md")]
    [InlineData("docs/operate/operations.md", "Actors.Clustering")]
    [InlineData("docs/operate/security.md")]
    [InlineData("docs/cdn/origins.md")]
    [InlineData("docs/messaging/broadcast.md", "Actors.Broadcast Actors.Delivery Actors.Hosting.Http")]
    [InlineData("docs/messaging/byzantine-faults.md", "Actors.Broadcast")]
    [InlineData("docs/messaging/reliable-links.md", "Actors.Broadcast Actors.Delivery Actors.Storage")]
    [InlineData("src/Actors/README.md")]
    [InlineData("src/Actors.Application/README.md")]
    [InlineData("src/Actors.TestKit/README.md", "Actors.TestKit")]
    [InlineData("README.md")]
    public void The_snippets_of_a_page_compile_and_drop_no_result(string page, string ownNamespace = "", string given = Given) =>
        Assert.All(Compiled(ManualPage.Read(page), ownNamespace, given), snippet =>
        {
            RequireNone(snippet.Compilation.GetDiagnostics(), DiagnosticSeverity.Error);
            Assert.Empty(
                from statement in snippet.SyntaxTree.GetRoot().DescendantNodes().OfType<ExpressionStatementSyntax>()
                where statement.Expression is AwaitExpressionSyntax
                    && Result().IsMatch($"{snippet.GetTypeInfo(statement.Expression).Type}")
                select statement.ToString());
        });

    // The paths are those of that release. chain.md is left out, because its only snippet is a member without a class.
    [LongTheory]
    [InlineData("docs/broadcast.md", "Actors.Broadcast")]
    [InlineData("docs/changing-protocols.md")]
    [InlineData("docs/embedding.md")]
    [InlineData("docs/keyspaces.md")]
    [InlineData("docs/large-groups.md", "Actors.Broadcast")]
    [InlineData("docs/persistence.md")]
    [InlineData("docs/reliable-links.md", "Actors.Delivery")]
    [InlineData("docs/simulator.md", "Actors.TestKit")]
    [InlineData("docs/state-machines.md")]
    [InlineData("docs/threat-models.md", "Actors.Broadcast")]
    [InlineData("docs/upgrades.md")]
    [InlineData("src/Actors/README.md")]
    [InlineData("src/Actors.Edge/README.md")]
    [InlineData("src/Actors.Hosting/README.md")]
    [InlineData("src/Actors.TestKit/README.md", "Actors.TestKit")]
    [InlineData("src/Actors.HttpCache/README.md", "Actors.HttpCache", GivenForCache)]
    [InlineData("src/Actors.HttpCache/migration.md", "Actors.HttpCache", GivenForCache)]
    public void The_snippets_of_an_early_release_compile_or_have_an_upgrade_step(
        string page, string ownNamespace = "", string given = Given) => RequireNoWarning("8a3f2af", page, ownNamespace, given);

    [LongTheory]
    [InlineData("docs/start/from-sql.md", "Npgsql")]
    [InlineData("docs/develop/changing-your-code.md", "Actors.Persistence.Projections")]
    [InlineData("docs/develop/client-nodes.md")]
    [InlineData("docs/develop/embedding.md", "Actors.Hosting.Http")]
    [InlineData("docs/develop/front-ends.md")]
    [InlineData("docs/develop/key-value.md")]
    [InlineData("docs/develop/keyspaces.md")]
    [InlineData("docs/develop/messages-and-timers.md")]
    [InlineData("docs/develop/named-types.md", "NodaTime.Serialization.SystemTextJson")]
    [InlineData("docs/develop/older-calls.md", "Actors.Hosting.Http Actors.Persistence.Projections Actors.TestKit Akka.Persistence")]
    [InlineData(
        "docs/develop/persistence.md",
        "Actors.TestKit Microsoft.AspNetCore.Mvc.Testing Akka.Persistence Akka.Persistence.Hosting Akka.Persistence.Journal Xunit")]
    [InlineData("docs/develop/personal-data.md")]
    [InlineData("docs/develop/simulator.md", "Actors.Simulator Actors.TestKit Xunit")]
    [InlineData(
        "docs/develop/state-machines.md", "Actors.Replication.Operations Actors.TestKit Microsoft.AspNetCore.Mvc.Testing Xunit")]
    [InlineData("docs/operate/changing-protocols.md", "Actors.Clustering")]
    [InlineData("docs/operate/failover.md")]
    [InlineData("docs/operate/operations.md", "Actors.Clustering")]
    [InlineData("docs/operate/security.md")]
    [InlineData("docs/cdn/origins.md")]
    [InlineData("docs/messaging/broadcast.md", "Actors.Broadcast Actors.Delivery Actors.Hosting.Http")]
    [InlineData("docs/messaging/byzantine-faults.md", "Actors.Broadcast")]
    [InlineData("docs/messaging/reliable-links.md", "Actors.Broadcast Actors.Delivery Actors.Storage")]
    [InlineData("README.md")]
    public void The_snippets_of_the_last_release_compile_or_have_an_upgrade_step(string page, string ownNamespace = "") =>
        RequireNoWarning("10fde535", page, ownNamespace, Given);

    [LongTheory]
    [InlineData("da6a42f0", "docs/develop/entities.md", "Xunit")]
    [InlineData("da6a42f0", "docs/develop/projections.md", ForProjections)]
    [InlineData("10fde535", "docs/develop/entities.md", "Xunit")]
    [InlineData("10fde535", "docs/develop/projections.md", ForProjections, Given + GivenOrder)]
    public void The_entities_and_projections_of_a_release_compile_without_a_warning(
        string commit, string page, string ownNamespace, string given = Given) => RequireNoWarning(commit, page, ownNamespace, given);

    private static void RequireNoWarning(string commit, string page, string ownNamespace, string given)
    {
        string[] arguments = ["-C", ManualPage.FileOf("."), "show", $"{commit}:{page}"];
        using var git = Process.Start(new ProcessStartInfo("git", arguments) { RedirectStandardOutput = true })!;

        // An upgrade step: code that reads an Outcome needs the call with Try.
        var text = git.StandardOutput.ReadToEnd().Replace("reply = await _stock.SubmitAsync", "reply = await _stock.TrySubmitAsync");
        var steps = string.Join(' ', UpgradeCase().Matches(ManualPage.Read("docs/CHANGELOG.md")));
        Assert.All(Compiled(text, ownNamespace, given), snippet =>
        {
            var errors = snippet.Compilation.GetDiagnostics().Where(each => each.Severity is DiagnosticSeverity.Error).ToList();
            if (!errors.Exists(HasStep))
                RequireNone(errors.Union(snippet.GetDiagnostics()), DiagnosticSeverity.Warning);
        });

        // The snippet's other errors may follow from this one.
        bool HasStep(Diagnostic error)
        {
            var name = error.Location.SourceTree!.GetRoot().FindToken(error.Location.SourceSpan.Start).Text;
            var isUnknown = error.Id is "CS0117" or "CS0122" or "CS0246" or "CS1061";
            return name is "EnsureSuccess" || (isUnknown && Regex.IsMatch(steps, $"[`.]{name}[`<(]"));
        }
    }

    private static List<SemanticModel> Compiled(string text, string ownNamespace, string given = Given)
    {
        var snippets = Snippet().Matches(text).Select(match => SyntaxFactory.ParseCompilationUnit(match.Groups[1].Value)).ToList();
        Assert.NotEmpty(snippets);
        return snippets.ConvertAll(snippet =>
        {
            var types = snippets.Where(other => other != snippet).SelectMany(other => other.Members.OfType<BaseTypeDeclarationSyntax>());
            var testsApplication = snippet.Usings.Any(directive => $"{directive.Name}" is "Actors.Simulator");
            var application = testsApplication ? Usings("Actors.Carts") : "";
            var around = snippet.Usings.Any() ? application : Usings($"{Usual} {ownNamespace}") + given + string.Concat(types);
            var kind = snippet.Members.Any(SyntaxKind.GlobalStatement) ? OutputKind.ConsoleApplication : OutputKind.DynamicallyLinkedLibrary;
            var compilation = CSharpCompilation.Create(
                "snippet",
                [snippet.SyntaxTree, CSharpSyntaxTree.ParseText(Usings($"{Implicit} {Web}") + around)],
                References,
                new CSharpCompilationOptions(kind, nullableContextOptions: NullableContextOptions.Enable));
            return compilation.GetSemanticModel(snippet.SyntaxTree);
        });
    }

    // CS1701 and CS1702 say that a package was built for an earlier .NET. The SDK hides them too.
    // CS4014 is about a stream of Akka that a released example starts and does not await.
    // CS0436 says that the Program of these tests hides that of the sample.
    private static void RequireNone(IEnumerable<Diagnostic> all, DiagnosticSeverity least)
    {
        var found = all.Where(each => each.Severity >= least && each.Id is not ("CS1701" or "CS1702" or "CS4014" or "CS0436")).ToList();
        Assert.True(found.Count == 0, string.Join('\n', found));
    }

    [GeneratedRegex(@"GroupReply|KeyValue\.(\w+Result|ScanPage)|BroadcastResult|GroupCreation Result")]
    private static partial Regex Result();

    private static string Usings(string namespaces) => string.Concat(namespaces.Split([' ', '\n'], StringSplitOptions.RemoveEmptyEntries).Select(name => $"global using {name};"));

    /// <summary>The first cell of a row in the changelog, which says what a program has.</summary>
    [GeneratedRegex(@"(?m)^\| [^|]+")]
    private static partial Regex UpgradeCase();

    [GeneratedRegex(@"(?ms)^```csharp\n(.*?)^```")]
    private static partial Regex Snippet();
}
