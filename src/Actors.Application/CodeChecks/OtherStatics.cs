using System.CodeDom.Compiler;
using System.Reflection;
using Actors.Typed;

namespace Actors;

/// <summary>Finds the static fields of other classes on which the results of a class may depend.</summary>
/// <remarks>A field that is only counted up or reported is a statistic. A field of another assembly could not get a mark.</remarks>
internal static class OtherStatics
{
    public static FieldInfo[] UsedBy(CodeWalk walk, IEnumerable<MethodBase> roots)
    {
        var used =
            from method in walk.From(roots, follows: each => !CodeWalk.Has<TrustedCodeAttribute>(each))
            from load in method.Instructions
            where load.Kind is "ldsfld" or "ldsflda" && IsUsed(load)
            select load.Operand;
        return [.. used.OfType<FieldInfo>().Distinct().Where(field => IsOtherClass(field.DeclaringType!, walk))];
    }

    private static bool IsOtherClass(Type type, CodeWalk walk)
    {
        var isGenerated = CodeWalk.IsGenerated(type) || type.IsDefined(typeof(GeneratedCodeAttribute), inherit: false);
        var isNear = walk.Classes.Any(own => own.Assembly == type.Assembly);
        return isNear && !isGenerated && !walk.Classes.Any(type.HasSameMetadataDefinitionAs);
    }

    private static bool IsUsed(IlInstruction value) => !LibraryCalls.IsOnlyReported(value) && value.Users.Exists(user => user switch
    {
        { Kind: "stsfld" } => false,
        { Kind: "add" or "sub" or "conv" } => IsUsed(user),
        { Callee: { } callee, Inputs: [var receivers, ..] } when receivers.Contains(value) && LibraryCalls.Changes(callee) => IsUsed(user),
        _ => true,
    });
}
