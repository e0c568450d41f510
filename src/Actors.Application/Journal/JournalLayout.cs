using Actors.Persistence.Import;

namespace Actors.Persistence;

/// <summary>What a group says about the journal as a whole.</summary>
/// <param name="Groups">The number of the journal's groups; 0 before the journal is founded.</param>
/// <param name="Level">The level of the <see cref="JournalMachine"/>.</param>
/// <param name="IsSeparate">True when each plugin id has its own data. False when all ids share it.</param>
internal readonly record struct JournalLayout(int Groups, int Level, bool IsSeparate)
{
    public ImportPhase Import { get; init; }

    public bool IsFounded => Groups > 0;
}
