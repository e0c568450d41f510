using System.Reflection;
using System.Reflection.Emit;

namespace Actors;

/// <summary>Follows each value of a method from the instruction that makes it, through the stack and the locals, to its users.</summary>
/// <remarks>It passes the code once, so it does not see what a loop carries into its next round.</remarks>
internal sealed class ValueFlow(IList<LocalVariableInfo> locals, List<IlInstruction[]> stack, Dictionary<int, IlInstruction[]> slots)
{
    private readonly List<IlInstruction[]> _stack = stack;

    /// <summary>The locals by their numbers, and the assigned arguments by the complements of theirs.</summary>
    private readonly Dictionary<int, IlInstruction[]> _slots = slots;

    /// <summary>Fills <see cref="IlInstruction.Inputs"/> and <see cref="IlInstruction.Users"/>.</summary>
    public static void Connect(CompiledMethod method)
    {
        var flow = new ValueFlow(method.Body?.LocalVariables ?? [], stack: [], slots: []);
        Dictionary<int, ValueFlow> atTargets = [];
        foreach (var each in method.Instructions)
        {
            if (each.Previous?.Operand is int[] distances)
            {
                foreach (var target in distances.Select(distance => each.Offset + distance))
                    atTargets[target] = flow.Join(atTargets.GetValueOrDefault(target, flow));
            }

            var fallsThrough = each.Previous?.Code.FlowControl is not (FlowControl.Branch or FlowControl.Return or FlowControl.Throw);
            if (atTargets.Remove(each.Offset, out var branched))
                flow = fallsThrough ? flow.Join(branched) : branched;
            else if (!fallsThrough)
                flow._stack.Clear();
            flow.Step(each);
        }
    }

    private static bool HasResult(IlInstruction instruction) => instruction.Code.StackBehaviourPush switch
    {
        StackBehaviour.Push0 => false,
        StackBehaviour.Varpush => instruction.Callee is MethodInfo method && method.ReturnType != typeof(void),
        _ => true,
    };

    private ValueFlow Join(ValueFlow other)
    {
        Dictionary<int, IlInstruction[]> joined = new(_slots);
        foreach (var (slot, makers) in other._slots)
            joined[slot] = [.. makers.Union(joined.GetValueOrDefault(slot, []))];
        return new ValueFlow(locals, [.. _stack.Zip(other._stack, (own, theirs) => own.Union(theirs).ToArray())], joined);
    }

    private void Step(IlInstruction each)
    {
        switch (each.Kind)
        {
            case "pop": Pop(); break;
            case "dup": _stack.Add(_stack.LastOrDefault([])); break;
            case "stloc": _slots[each.Slot] = Pop(); break;
            case "starg": _slots[~each.Slot] = Pop(); break;
            case "ldarg": _stack.Add(_slots.GetValueOrDefault(~each.Slot, [each])); break;
            case "ldloca" when !locals[each.Slot].LocalType.IsValueType:       // it is passed with 'out' or 'ref'
                _slots[each.Slot] = [each];
                _stack.Add([each]);
                break;
            case "ldloc" or "ldloca": _stack.Add(_slots.GetValueOrDefault(each.Slot, [each])); break;
            default: Consume(each); break;
        }
    }

    private void Consume(IlInstruction each)
    {
        each.Inputs = [.. Enumerable.Range(0, CountInputs(each)).Select(_ => Pop()).Reverse()];
        foreach (var maker in each.Inputs.SelectMany(makers => makers))
            maker.Users.Add(each);
        if (HasResult(each))
            _stack.Add([each]);
    }

    // The name of a behaviour has one part for each value, as in Popref_popi.
    private int CountInputs(IlInstruction each) => each switch
    {
        { Kind: "ret" } => _stack.Count,
        { Callee: { } callee } => callee.GetParameters().Length + (callee.IsStatic || each.Kind is "newobj" ? 0 : 1),
        { Code.StackBehaviourPop: StackBehaviour.Pop0 or StackBehaviour.Varpop } => 0,
        _ => each.Code.StackBehaviourPop.ToString().Count('_') + 1,
    };

    // No instruction has made the exception with which a catch begins.
    private IlInstruction[] Pop()
    {
        if (_stack is not [.., var top])
            return [];
        _stack.RemoveAt(_stack.Count - 1);
        return top;
    }
}
