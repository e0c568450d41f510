namespace Actors.SimulatedBank;

/// <param name="Mail">Shared among all members.</param>
[Name("member-rename")] public sealed record Rename(int Number, string Mail) : IRequest<Entries>;

[Name("member-renamed")] public sealed record Renamed(int Number, string Mail);

[Name("member-names")] public sealed record Names(Renamed[] All);

[Name("member-get-names")] public sealed record GetNames : IRequest<Names>;

[Name("members")] public interface IMember;

/// <param name="Version">The number of the member's events.</param>
[Name("members-by-mail"), UniqueIndex] public sealed record ByMail([IndexKey] string Mail, [Summed] int Version);

/// <summary>The release without the index. It could repeat a key, so it stores an address of its own.</summary>
[PersistenceId("member-{id}")]
public class Member : Entity<Names>, IHandles<Rename, Entries>, IHandles<GetNames, Names>
{
    protected override Names Initial => new([]);

    public Names Handle(GetNames request) => State;

    public Entries Handle(Rename request)
    {
        Record(new Renamed(request.Number, this is IndexedMember ? request.Mail : $"{Id} {request.Number}"));
        return new([.. State.All.Select(each => each.Number)]);
    }

    protected override Names Apply(Names state, object change) => new([.. state.All, (Renamed)change]);
}

[PersistenceId("member-{id}")]
public sealed class IndexedMember : Member, IIndexes<Names, ByMail>
{
    public static void Index(Names state, ICollection<ByMail> rows) => rows.Add(new(state.All[^1].Mail, state.All.Length));
}
