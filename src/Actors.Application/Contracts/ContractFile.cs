using Actors.Backups;
using Actors.Contracts;
using Actors.Hosting;
using Akka.Actor;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Actors;

/// <summary>Compares an application's contracts with a checked-in file, by the rules of the cluster. Call it in a test.</summary>
public static class ContractFile
{
    private const string Variable = "UPDATE_CONTRACTS";

    private const string Header = """
        # The JSON that this application has stored and sent. A name appears once for each of its versions.
        # To add a change, run: dotnet test -e UPDATE_CONTRACTS=1. Remove a version only if no cluster has it.

        """;

    /// <summary>Throws unless the application fits each contract in the file, and the file has all of the application's.</summary>
    /// <remarks>With the environment variable <c>UPDATE_CONTRACTS=1</c>, it adds the new contracts, if they fit.</remarks>
    /// <param name="services">The services of the started application, usually with a test node.</param>
    /// <param name="path">The file. A relative path begins at the host's content root, which is the application's folder.</param>
    /// <exception cref="InvalidOperationException">One line with the changes, and their fixes.</exception>
    public static void Verify(IServiceProvider services, string path)
    {
        ArgumentNullException.ThrowIfNull(services);
        ArgumentException.ThrowIfNullOrEmpty(path);
        var feature = (services.GetService<ActorSystem>() is { } system ? HostParts.Of(system).Plan.Find<ContractFeature>() : null)
            ?? throw new InvalidOperationException("these services have no contracts: pass those of a host with AddActors");
        var file = Path.GetFullPath(path, services.GetRequiredService<IHostEnvironment>().ContentRootPath);
        var updates = Environment.GetEnvironmentVariable(Variable) is not (null or "" or "0" or "false");
        Verify(feature.Own, feature.Names.InFile, file, updates);
    }

    internal static void Verify(IReadOnlyList<Contract> own, NameSet names, string path, bool updates)
    {
        var kept = Read(path);
        if ((Contract.WhyMisread(own, kept) ?? names.WhyOrphaned(kept)) is { } refusal)
        {
            throw new InvalidOperationException(
                $"a cluster with the contracts of {path} would refuse this release (delete that file if none has them): {refusal}");
        }

        var dropped = kept.Where(each => each.Group is null && !each.Name.Contains('#')).Select(each => each.Name)
            .Except(own.Select(contract => contract.Name));
        if (dropped.FirstOrDefault() is { } name)
        {
            throw new InvalidOperationException($"no type has the name '{name}' any more: keep one while events or waiting messages "
                + $"may have that name, or else remove its lines from {path}");
        }

        var added = own.Where(contract => !contract.IsReplayed).SelectMany(contract => contract.RowsFor(application: ""))
            .Concat(names.KeptFor(application: "")).ExceptBy(kept.Select(each => each.Shape), each => each.Shape).ToList();
        if (added.Count == 0)
            return;
        if (!updates)
        {
            var lacking = string.Join(", ", added.Select(each => $"'{each.Name.Split('#')[0]}'").Distinct());
            throw new InvalidOperationException($"{path} lacks the new contracts of {lacking}: run 'dotnet test -e {Variable}=1'");
        }

        // A text with examples has its schema too. The versions of a name keep their order.
        var bySchema = kept.Concat(added).GroupBy(each => SchemaText.Write(SchemaText.Read(each.Shape)[0]));
        var texts = bySchema.OrderBy(same => same.First().Name, StringComparer.Ordinal)
            .SelectMany(same => same.Select(each => each.Shape).Except([same.Key]).DefaultIfEmpty(same.Key));
        File.WriteAllText(path, string.Join('\n', texts.Prepend(Header.ReplaceLineEndings("\n"))));
    }

    private static List<KeptContract> Read(string path)
    {
        try
        {
            var roots = SchemaText.Read(File.Exists(path) ? File.ReadAllText(path) : "");
            var schemas = roots.Select(root => new KeptContract(Application: "", root.Name, SchemaText.Write(root)));
            var examples = roots.Where(root => root.Example is not null).Select(root =>
                new KeptContract(Application: "", root.Name + Contract.ExamplesSuffix, SchemaText.Write(root, withExamples: true)));
            return [.. schemas.Distinct(), .. examples];
        }
        catch (FormatException e)
        {
            throw new InvalidOperationException($"{path}: {e.Message}; in a merge, keep the versions of both sides", e);
        }
    }
}
