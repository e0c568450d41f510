using System.Security.Cryptography;
using System.Text;
using Actors.Typed;

namespace Actors.Tests;

internal enum BulkVerb
{
    Fill,
    Store,
    Clear,
    Send,
    Compute,
    Describe,
}

internal sealed record Bulk(BulkVerb Verb, int Rows = 0, int Bytes = 0, string Text = "");

/// <summary>Runs once, and makes large random changes. A command replies with the number of rows.</summary>
internal sealed class BulkMachine : MessagingStateMachine<Bulk, string>
{
    protected override bool RunsOnce => true;

    protected override string Apply(Bulk command)
    {
        var rows = Dictionary<int, string>("rows");
        switch (command.Verb)
        {
            case BulkVerb.Fill:
                var value = RandomNumberGenerator.GetHexString(command.Bytes);
                for (var i = 0; i < command.Rows; i++)
                    rows[rows.Count] = value;
                break;
            case BulkVerb.Store:
                rows[rows.Count] = command.Text;
                break;
            case BulkVerb.Clear:
                rows.Clear();
                break;
            case BulkVerb.Send:
                for (var i = 0; i < command.Rows; i++)
                    Send(command.Text, new Bulk(BulkVerb.Fill, 1, command.Bytes));
                break;
            case BulkVerb.Compute:
                Thread.Sleep(TimeSpan.FromSeconds(2));      // longer than any default time-out of a group
                break;
            case BulkVerb.Describe:
                var content = Encoding.UTF8.GetBytes(string.Concat(rows.Values));
                return $"{rows.Count} rows, {content.Length} bytes, {Convert.ToHexString(SHA256.HashData(content))}";
        }

        return $"{rows.Count}";
    }
}
