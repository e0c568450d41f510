using Actors.Backups;
using Actors.Clustering;
using Actors.Contracts;
using Microsoft.AspNetCore.Http;
using static Actors.Hosting.Http.ApiContent;

namespace Actors.Hosting.Http;

/// <summary>See <see cref="KeptContract"/>.</summary>
internal sealed record ListedContract(string Application, string Name, string Version, string Shape, string NotCompared);

/// <summary>The answer of <c>GET /v1/contracts</c>.</summary>
internal sealed record ContractList(IReadOnlyList<ListedContract> Contracts);

/// <summary>Lists and forgets the contracts that the cluster keeps.</summary>
internal static class ContractEndpoints
{
    public const string Path = "/v1/contracts";

    public static ApiRoute[] Routes() =>
    [
        new("GET", Path, Right.Read, "listContracts",
            "Lists the contracts of all applications, oldest first. It needs no quorum. The versions events, messages and snapshots "
            + "have no shape, and say where values of the name were stored.",
            ListAsync) { Answer = Json<ContractList>() },
        new("DELETE", Path, Right.Operate, "forgetContract",
            "Forgets one version of a contract, or all. The application is needed only if several have the name.",
            ForgetAsync) { Parameters = [ApiParameter.Required("name"), "version", "application"] },
    ];

    private static ClusterRoot? RootOf(ApiRequest request) => request.Get<IHostedNode>().Node.Root;

    private static Task ListAsync(ApiRequest request)
    {
        _ = new Query(request.Context);
        var kept = ContractRows.In(RootOf(request)?.Local.Copy ?? RootCopy.Empty)
            .FindAll(each => !each.Name.EndsWith(Contract.ExamplesSuffix, StringComparison.Ordinal));
        return request.Context.AnswerAsync(new ContractList(
            kept.ConvertAll(each => new ListedContract(each.Application, each.Name, each.Version, each.Shape, each.NotCompared))));
    }

    private static async Task ForgetAsync(ApiRequest request)
    {
        var query = new Query(request.Context, "name", "version", "application");
        var name = query.Required("name", "write one from 'actors contracts'");
        var version = query.Has("version") ? query.Required("version", "write one from 'actors contracts'") : null;
        var application = query.Has("application") ? query.Required("application", "write the name of its actor system") : null;
        var table = RootOf(request)?.Table;
        var chosen = ContractRows.In(table is null ? RootCopy.Empty : await table.ReadAsync()).FindAll(each =>
            each.Name == name && each.Version == (version ?? each.Version) && each.Application == (application ?? each.Application));
        if (chosen.Count == 0)
        {
            var wanted = version is null ? $"'{name}'" : $"'{name}' with the version {version}";
            throw new ProblemException(new Problem(404, "contract-not-found", $"there is no contract {wanted}: see 'actors contracts'"));
        }

        if (chosen.Select(each => each.Application).Distinct().ToList() is [_, _, ..] applications)
            throw new ProblemException(Problem.BadParameter("application", $"is missing: choose one of {string.Join(", ", applications)}"));
        await table!.ChangeAsync(copy => chosen.Concat(ContractRows.In(copy).Where(IsExampleOfChosen))
            .Select(ContractRows.TombstoneOf).Where(row => !copy.Has(row)));
        request.Context.Response.StatusCode = StatusCodes.Status204NoContent;

        bool IsExampleOfChosen(KeptContract examples) => chosen.Exists(each =>
            (examples.Application, examples.Name) == (each.Application, each.Name + Contract.ExamplesSuffix)
            && SchemaText.Write(SchemaText.Read(examples.Shape)[0]) == each.Shape);
    }
}
