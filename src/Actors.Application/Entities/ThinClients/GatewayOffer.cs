using Actors.Wire;

namespace Actors.ThinClients;

/// <summary>What a node does for its clients now.</summary>
internal sealed record GatewayOffer
{
    private enum Field
    {
        Application = 1,
        IsServing = 2,
        Removals = 3,
        Region = 4,
        OrdinaryRegion = 5,
        Topic = 6,
        ClusterId = 7,
        ContractsAt = 8,
        Index = 9,
    }

    /// <summary>The name of the actor system.</summary>
    public string Application { get; set; } = "";

    /// <summary>Empty until the cluster has begun.</summary>
    public string ClusterId { get; set; } = "";

    public bool IsServing { get; set; }

    /// <summary>Grows when a member is removed, so that clients repeat their calls at once.</summary>
    public long Removals { get; set; }

    /// <inheritdoc cref="Contracts.ContractAdmission.RecordedAt"/>
    public long ContractsAt { get; set; }

    /// <summary>By name: true for an <see cref="Entity{TState}"/>, and false for an ordinary actor.</summary>
    public Dictionary<string, bool> Regions { get; init; } = [];

    public HashSet<string> Topics { get; init; } = [];

    /// <summary>By their signatures.</summary>
    public HashSet<string> Indexes { get; init; } = [];

    public static GatewayOffer Decode(ReadOnlyMemory<byte> bytes)
    {
        var offer = new GatewayOffer();
        for (var field = new FieldReader(bytes); field.Next();)
        {
            switch ((Field)field.Number)
            {
                case Field.Application: offer.Application = field.Text(); break;
                case Field.ClusterId: offer.ClusterId = field.Text(); break;
                case Field.IsServing: offer.IsServing = field.Bool(); break;
                case Field.Removals: offer.Removals = field.Int64(); break;
                case Field.ContractsAt: offer.ContractsAt = field.Int64(); break;
                case Field.Region: offer.Regions[field.Text()] = true; break;
                case Field.OrdinaryRegion: offer.Regions[field.Text()] = false; break;
                case Field.Index: offer.Indexes.Add(field.Text()); break;
                case Field.Topic: offer.Topics.Add(field.Text()); break;
            }
        }

        return offer;
    }

    public byte[] Encode() => FieldWriter.Encode(fields =>
    {
        fields.Text((int)Field.Application, Application);
        fields.Text((int)Field.ClusterId, ClusterId);
        fields.Bool((int)Field.IsServing, IsServing);
        fields.Int64((int)Field.Removals, Removals);
        fields.Int64((int)Field.ContractsAt, ContractsAt);
        foreach (var (name, isDurable) in Regions)
            fields.Text((int)(isDurable ? Field.Region : Field.OrdinaryRegion), name);
        foreach (var topic in Topics)
            fields.Text((int)Field.Topic, topic);
        foreach (var index in Indexes)
            fields.Text((int)Field.Index, index);
    });
}
