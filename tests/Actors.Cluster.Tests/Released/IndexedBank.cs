using System.Text.Json;
using System.Text.Json.Nodes;
using Actors.Persistence;
using Actors.Persistence.TransactionStore;

namespace Actors.Cluster.Tests;

/// <summary>The three processes of the bank in the archive of 0.6.0.</summary>
/// <param name="folder">The unpacked archive.</param>
internal sealed class IndexedBank(
    IReadOnlyList<string> program, string folder, string settings, ITestOutputHelper output, params (string Name, string Value)[] variables)
    : ArchivedApplication(program, folder, Data, ["n1", "n2", "n3"], $"{Common}\n{settings}", output, clock: null, variables)
{
    public const string Data = "data";
    public const string Journal = "journals/persistence";

    public static readonly string[] Groups = ["persistence", "persistence-2"];

    /// <summary>With this variable, the nodes have no entities, so nothing ends an open transaction.</summary>
    public static readonly (string Name, string Value) WithoutAccounts = ("WITHOUT_ACCOUNTS", "yes");

    private const string Common = "cluster = bank, backup.every = 36500 d";

    public Task<JsonNode> AccountAsync(string id) => WebAsync("GET", $"accounts/{Uri.EscapeDataString(id)}");

    /// <param name="transfer">Its sender, token and request, as <c>expected.json</c> has them.</param>
    public Task<JsonNode> TransferAsync(JsonNode transfer) =>
        WebAsync("POST", $"accounts/{transfer["from"]}/transfer?token={transfer["token"]}", transfer["request"]);

    /// <summary>Asks to give an account a mail address, and returns the status of the answer.</summary>
    public async Task<int> TakeMailAsync(string id, string mail)
    {
        var path = $"accounts/{Uri.EscapeDataString(id)}/book?token={Guid.NewGuid()}";
        var body = JsonSerializer.Serialize(new { cents = 0, mail });
        var answer = await RealCluster.UntilAsync($"an answer to {path}", async () =>
        {
            var tried = await Servers[0].SendAsync(HttpMethod.Post, path, body, ("Content-Type", "application/json"));
            return tried.Status is 503 or 504 ? null : tried;
        });
        return answer.Status;
    }

    public async Task<string?> OwnerOfAsync(string mail) => (string?)(await WebAsync("GET", $"mails/{Uri.EscapeDataString(mail)}"))["id"];

    /// <summary>The lines that say what is done of an erasure, and those that say what waits.</summary>
    public async Task<(string[] Done, string[] Waiting)> ErasureAsync(string id)
    {
        var erasure = (await ReadAsync($"{Journal}/entity?type=accounts&id={id}"))["erasure"]!;
        return (erasure["done"].Deserialize<string[]>()!, erasure["waiting"].Deserialize<string[]>()!);
    }

    /// <summary>The intents and decisions of each group. Each is the persistence id of its root, and those of its participants.</summary>
    public async Task<Dictionary<string, object>> OpenRunsAsync()
    {
        var found = new Dictionary<string, object>();
        foreach (var group in Groups)
        {
            found[group] = new
            {
                intents = await OpenRunsAsync(group, TransactionQuery.Intents),
                decisions = await OpenRunsAsync(group, TransactionQuery.Decisions),
            };
        }

        return found;
    }

    private async Task<List<string[]>> OpenRunsAsync(string group, TransactionQuery kind)
    {
        var query = Convert.ToHexString([(byte)JournalRequest.ReadTransactions, (byte)kind]);
        var answer = Convert.FromHexString(await WebTextAsync("GET", $"groups/{group}/{query}"));
        using var page = new BinaryReader(new MemoryStream(answer));
        Assert.False(page.ReadBoolean(), $"{group} has more than a page of open runs");
        List<string[]> runs = [];
        while (page.BaseStream.Position < answer.Length)
        {
            page.ReadBytes(page.ReadInt32());       // the key
            var run = OpenRun.Decode(page.ReadBytes(page.ReadInt32()));
            runs.Add([run.Root.PersistenceId, .. run.Ids]);
        }

        return runs;
    }
}
