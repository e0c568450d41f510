namespace Actors.Replication;

/// <summary>Bounds the answers that a replica computes before it sends them. One message can hold a thousand reads.</summary>
/// <remarks>A skipped read is a lost message to its client, which asks again.</remarks>
internal sealed class AnswerBudget
{
    private const int MaxBytes = 32 << 20;

    /// <summary>Stands for the result of a read that has not run.</summary>
    public static readonly Applied Skipped = new(Outcome.Overloaded, default, -1, "");

    private long _bytes;

    public bool IsSpent => _bytes >= MaxBytes;

    /// <param name="isOverdue">True for a query that has run until its deadline. Its refusal must leave at once.</param>
    public Applied Count(Applied answer, bool isOverdue)
    {
        _bytes += isOverdue ? MaxBytes : answer.Payload.Length;
        return answer;
    }

    /// <summary>Removes the skipped reads from replies that are about to be sent, and renews the budget.</summary>
    public void EndBatch(List<Reply> replies)
    {
        replies.RemoveAll(reply => reply.Result == Skipped);
        _bytes = 0;
    }
}
