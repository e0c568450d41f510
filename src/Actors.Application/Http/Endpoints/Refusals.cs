using Actors.Replication.Operations;

namespace Actors.Hosting.Http;

/// <summary>Some operations have a problem of their own for every failure.</summary>
internal static class Refusals
{
    /// <summary>Waits for an operation, and turns its failure into the problem <paramref name="code"/> with status 409.</summary>
    public static async Task OrConflict(this Task operation, string code)
    {
        try
        {
            await operation;
        }
        catch (OperationFailedException e)
        {
            throw new ProblemException(new Problem(409, code, e.Message));
        }
    }

    /// <inheritdoc cref="OrConflict(Task, string)"/>
    public static async Task<T> OrConflict<T>(this Task<T> operation, string code)
    {
        await ((Task)operation).OrConflict(code);
        return await operation;
    }
}
