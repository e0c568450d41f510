using Akka.Configuration;

namespace Actors;

/// <summary>The names under which the entities, groups, keyspaces, projections and topics of a program keep their data.</summary>
internal sealed class DataNames
{
    private readonly Dictionary<string, string> _formerNames = [];

    /// <summary>Each has its former name, if it has one.</summary>
    public List<(string Kind, string Name)> Stored { get; } = [];

    public SortedSet<string> Removed { get; } = new(StringComparer.Ordinal);

    /// <summary>Returns the name of the data.</summary>
    /// <exception cref="ConfigurationException">The name has another former name already.</exception>
    public string Add(string kind, string name, string? formerName)
    {
        if (formerName is not null)
        {
            ArgumentException.ThrowIfNullOrWhiteSpace(formerName);
            if (!_formerNames.TryAdd(name, formerName) && _formerNames[name] != formerName)
                throw new ConfigurationException($"'{name}' appears with two former names: give each part its own name");
        }

        Stored.Add((kind, formerName ?? name));
        return formerName ?? name;
    }

    public string StoredNameOf(string name) => _formerNames.GetValueOrDefault(name, name);
}
