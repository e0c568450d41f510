using System.Reflection;

namespace Actors.Contracts;

/// <summary>Finds the literals that a value may be: through a read-only field, a property, or a parameter of a helper.</summary>
internal sealed class ConstantTexts(CodeWalk walk)
{
    private const int MaxDepth = 4;

    /// <param name="makers">The instructions of the method that may have made the value.</param>
    public IEnumerable<string> Of(MethodBase method, IEnumerable<IlInstruction> makers, int depth = 0) =>
        depth > MaxDepth ? [] : makers.SelectMany(maker => Of(method, maker, depth + 1));

    private IEnumerable<string> Of(MethodBase method, IlInstruction maker, int depth) => maker switch
    {
        { Kind: "ldstr", Operand: string text } => [text],
        { Kind: "ldsfld" or "ldfld", Operand: FieldInfo { IsInitOnly: true } field } when walk.IsOfApplication(field.DeclaringType) =>
            Inputs(field.DeclaringType!.GetConstructors(CodeWalk.Declared), each => IsStore(each, field), ^1, depth),
        { Callee: MethodInfo getter } when walk.IsOfApplication(getter.DeclaringType) && getter.GetParameters() is [] =>
            Inputs([getter], each => each.Kind is "ret", ^1, depth),
        { Kind: "ldarg" } when method is MethodInfo =>
            Inputs(walk.OwnMethods(), each => each.Callee?.HasSameMetadataDefinitionAs(method) is true, maker.Slot, depth),
        _ => [],
    };

    private static bool IsStore(IlInstruction each, FieldInfo field) => each.Kind is "stsfld" or "stfld" && field.Equals(each.Operand);

    private IEnumerable<string> Inputs(IEnumerable<MethodBase> methods, Func<IlInstruction, bool> isUser, Index input, int depth) =>
        from method in methods
        from user in walk.Read(method).Instructions.Where(isUser)
        from text in Of(method, user.Inputs.ElementAtOrDefault(input) ?? [], depth)
        select text;
}
