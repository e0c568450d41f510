namespace Actors.Museum;

/// <summary>Asks the runner to run seeds until a property does not hold.</summary>
/// <param name="Mistake">The name of the mistake to switch on. Null for none.</param>
/// <param name="Scenario">For the protocol <c>application</c>, the only scenario whose seeds run. Null for all.</param>
internal sealed record Job(string? Mistake, string Protocol, long From, long To, string? Scenario = null)
{
    /// <summary>The key in <see cref="AppContext"/> of a box with the name of the mistake that is switched on.</summary>
    public const string SwitchName = "Actors.Museum.Mistake";
}

/// <summary>The result of a job.</summary>
/// <param name="Property">The property that did not hold. Null when all held.</param>
/// <param name="Seed">The seed of the violation, or the last seed of the job.</param>
/// <param name="Problem">Why the result does not count. Null when it does.</param>
internal sealed record Finding(string? Property, long Seed, string? Problem = null)
{
    public bool IsCaught => Property is not null && Problem is null;
}
