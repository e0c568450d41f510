using System.Buffers;
using Actors.Replication;

namespace Actors.Swarms;

/// <summary>Changes rows in each way that the notes of a replica must see. A command has the kind of change, and a number.</summary>
internal sealed class Scribbles : IStateMachine
{
    public const string Group = "scribbles";

    /// <summary>So many rows are deleted as a range, and not one by one.</summary>
    private const int BlockRows = 1_001;

    private const byte Few = 1;
    private const byte Added = 2;
    private const byte Block = 3;

    private enum Kind : byte
    {
        Put,
        Delete,
        Add,
        DeleteAdded,
        PutInBlock,
        ClearBlock,
        FillBlock,
        PutLong,
    }

    public static byte[] Draw(SeededRandom random)
    {
        var kind = random.Chance(0.06) ? Kind.FillBlock : random.Chance(0.02) ? Kind.PutLong : (Kind)random.Next((int)Kind.FillBlock);
        return [(byte)kind, (byte)random.Next(6)];
    }

    public void Apply(ReadOnlySpan<byte> command, ApplyContext context, IBufferWriter<byte> reply)
    {
        var (state, number, value) = (context.State, command[1], BitConverter.GetBytes(context.Index));
        switch ((Kind)command[0])
        {
            case Kind.Put: state.Put([Few, number], value[..number]); break;
            case Kind.PutLong: state.Put([Few, number], [.. new byte[2 * GroupSettings.MaxBatchBytes], .. value]); break;
            case Kind.Delete: state.Delete([Few, number]); break;
            case Kind.Add: state.Add([Added, .. value], value); break;
            case Kind.DeleteAdded: state.DeleteRange([Added], [Added + 1]); break;
            case Kind.PutInBlock: state.Put([Block, 0, number], value); break;
            case Kind.ClearBlock: state.DeleteRange([Block], [Block + 1]); break;
            default:
                for (var row = 0; row < BlockRows; row++)
                    state.Put([Block, (byte)(row >> 8), (byte)row], []);
                break;
        }
    }

    public void Query(ReadOnlySpan<byte> query, IStateReader state, IBufferWriter<byte> reply) => reply.Write(state.Get(query));
}
