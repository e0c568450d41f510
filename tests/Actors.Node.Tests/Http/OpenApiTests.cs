using System.Reflection;
using System.Text.Json;
using Actors.Hosting.Http;
using Actors.Tests.NodeTests;
using Microsoft.AspNetCore.Routing;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using NJsonSchema.CodeGeneration.CSharp;
using NSwag.CodeGeneration.CSharp;

namespace Actors.Tests.HttpHostingTests;

/// <summary>The OpenAPI document says what the server does.</summary>
public sealed class OpenApiTests(MappedApiTests.Application application) : IClassFixture<MappedApiTests.Application>
{
    private const string User = """
        using System.IO;
        using System.Linq;
        using System.Threading.Tasks;

        public static class User
        {
            public static async Task<string> RunAsync(System.Net.Http.HttpClient http)
            {
                var client = new Generated.Client(http);
                await client.PutKeyAsync("default", "a/b c", null, null, "once", null, new MemoryStream("hello"u8.ToArray()));
                using var value = await client.GetKeyAsync("default", "a/b c", "barrier", null, null, null, null, null);
                var page = await client.ListKeysAsync("default", "a/", null, 10, false, null);
                var puts = new Generated.PutList { Puts = [new Generated.PutEntry { Key = "many", ValueBase64 = [255] }] };
                var put = (await client.PutKeysAsync("default", puts)).Outcomes.Single();
                var status = await client.GetStatusAsync("stock");
                try
                {
                    await client.GetKeyAsync("default", "missing", null, null, null, null, null, null);
                    return "";
                }
                catch (Generated.ApiException<Generated.ProblemDocument> e)
                {
                    var text = new StreamReader(value.Stream).ReadToEnd();
                    return $"{text}, {put.Status}, {page.Entries.Single().Key}, {status.Groups.Single().Primary}, {e.Result.Detail}";
                }
            }
        }
        """;

    private WebNode Node => application.Node;

    [Fact, Gate]
    public async Task The_document_has_the_routes_that_the_server_has_mapped()
    {
        await using var node = await NodeServer.StartAsync();
        var operations = Operations(await (await node.GetAsync("/v1/openapi.json")).JsonAsync());

        var mapped = node.Endpoints.Cast<RouteEndpoint>()
            .Select(route => $"{route.Metadata.GetMetadata<HttpMethodMetadata>()?.HttpMethods[0] ?? "GET"} {route.RoutePattern.RawText}");
        Assert.Equal(mapped.Order(), operations.Keys.Order());
        Assert.Distinct(operations.Values.Select(operation => operation.GetProperty("operationId").GetString()));
    }

    [Fact]
    public async Task Each_route_takes_the_query_parameters_of_the_document()
    {
        var operations = Operations(await (await Node.SendAsync("GET /actors/v1/openapi.json")).JsonAsync());
        var compared = 0;
        foreach (var route in new RouteTable([]).Routes)
        {
            var path = RightsTests.PathOf(route).Replace("/broadcast/default", "/broadcast/news");
            using var answer = await Node.SendAsync($"{route.Method} /actors{path}?unknown=1");
            if ((int)answer.StatusCode != 400)
                continue;       // a file of the page, the metrics, or a journal, which this application does not have
            var taken = (await answer.JsonAsync()).GetProperty("detail").GetString()!.Split("there are ")[1];
            var described = operations[$"{route.Method} {route.Path}"].GetProperty("parameters").EnumerateArray()
                .Where(parameter => parameter.GetProperty("in").GetString() == "query")
                .Select(each => each.GetProperty("name").GetString());
            Assert.Equal(
                $"{path}: {string.Join(' ', taken.Split(", ").Order())}",
                $"{path}: {string.Join(' ', described.DefaultIfEmpty("none").Order())}");
            compared++;
        }

        Assert.True(compared >= 40, $"only {compared} routes were compared");
    }

    [Fact, Gate]
    public async Task A_client_that_NSwag_generates_from_the_document_puts_and_gets_a_key()
    {
        var document = await NSwag.OpenApiDocument.FromJsonAsync(await (await Node.SendAsync("GET /actors/v1/openapi.json")).TextAsync());
        var settings = new CSharpClientGeneratorSettings { ClassName = "Client" };
        settings.CSharpGeneratorSettings.Namespace = "Generated";
        settings.CSharpGeneratorSettings.JsonLibrary = CSharpJsonLibrary.SystemTextJson;

        var user = Compile(new CSharpClientGenerator(document, settings).GenerateFile(), User).GetType("User")!;

        Assert.Equal(
            "hello, 204, a/b c, n1, there is no such key", await (Task<string>)user.GetMethod("RunAsync")!.Invoke(null, [Node.Http])!);
    }

    private static Dictionary<string, JsonElement> Operations(JsonElement document) => document.GetProperty("paths").EnumerateObject()
        .SelectMany(path => path.Value.EnumerateObject().Select(method => ($"{method.Name.ToUpperInvariant()} {path.Name}", method.Value)))
        .ToDictionary();

    private static Assembly Compile(params string[] sources)
    {
        var framework = Directory.GetFiles(Path.GetDirectoryName(typeof(object).Assembly.Location)!, "System.*.dll");
        using var image = new MemoryStream();
        var result = CSharpCompilation.Create(
            "Generated",
            sources.Select(source => CSharpSyntaxTree.ParseText(source)),
            framework.Select(file => MetadataReference.CreateFromFile(file)),
            new CSharpCompilationOptions(OutputKind.DynamicallyLinkedLibrary)).Emit(image);
        Assert.True(result.Success, string.Join('\n', result.Diagnostics.Where(each => each.Severity is DiagnosticSeverity.Error)));
        return Assembly.Load(image.ToArray());
    }
}
