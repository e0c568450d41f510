using System.Reflection;
using System.Runtime.CompilerServices;
using Actors.Typed;

namespace Actors;

/// <summary>Finds work of an entity that calls <c>Record</c> or the like, and that its handler does not wait for.</summary>
/// <remarks>The runtime learns of such a task only when it continues. The caller has its reply by then.</remarks>
internal sealed class UnawaitedWork(CodeWalk walk)
{
    private const string LostWrite = "so it would be lost after the reply: implement IHandlesAsync, and await each task";
    private const string HalfStored = "so the transaction would be stored although that ask fails: await each task";

    private static readonly string[] Writes = ["Record", "Send", "Schedule", "Cancel", "Emit", "Erase"];
    private static readonly Type[] Starters = [typeof(Timer), typeof(ThreadPool), typeof(Thread)];

    /// <summary>The mistakes and their fixes. Usually none.</summary>
    public IEnumerable<string> Flaws()
    {
        var written = walk.OwnMethods().Where(method => !CodeWalk.IsGenerated(method) && !CodeWalk.IsGenerated(method.DeclaringType!));
        return walk.From(written, IsChecked).Select(method => FindIn(method, FindWrite, LostWrite)).OfType<string>().Distinct();
    }

    /// <summary>As <see cref="Flaws"/>, for the asks of these handlers. A task that nobody awaits would swallow their refusals.</summary>
    public IEnumerable<string> FlawsOfTransactions(IEnumerable<MethodBase> handlers) =>
        walk.From(handlers, IsUntrusted).Select(method => FindIn(method, FindAsk, HalfStored) ?? FindLostFlow(method))
            .OfType<string>().Distinct();

    private static bool IsUntrusted(MethodBase method) => !CodeWalk.Has<TrustedCodeAttribute>(method);

    private static string? FindLostFlow(CompiledMethod compiled) =>
        compiled.Instructions.Exists(each => each.Callee?.Name is nameof(ExecutionContext.SuppressFlow))
            ? $"{CodeWalk.NameOf(compiled.Method)} calls SuppressFlow, so its asks would leave the transaction: remove that call"
            : null;

    private static bool IsWrite(MethodBase? method) =>
        method is not null && method.DeclaringType!.Assembly == typeof(DurableEntity).Assembly
        && method.DeclaringType.IsAssignableTo(typeof(DurableEntity)) && Writes.Contains(method.Name);

    private static bool GivesTask(IlInstruction each) => each.Callee switch
    {
        MethodInfo method => LibraryCalls.HasTask(method.ReturnType),
        { DeclaringType: var created } => LibraryCalls.HasTask(created) && !created!.IsAssignableTo(typeof(Delegate)),
        null => false,
    };

    // With an async lambda, the task of StartNew ends at the lambda's first await.
    private static bool DropsInnerTask(IlInstruction start)
    {
        if (start.Callee is not MethodInfo { Name: nameof(TaskFactory.StartNew), ReturnType.GenericTypeArguments: [var inner] })
            return false;
        var results = start.Later().Where(each => each.Callee?.Name is "GetResult" or "Await");
        var isUnwrapped = start.Users.Exists(user => user.Callee?.Name is nameof(TaskExtensions.Unwrap));
        return LibraryCalls.HasTask(inner) && !isUnwrapped && results.FirstOrDefault() is { Users: [] };
    }

    // A task that is stored, returned or passed on counts as awaited, because other code may do that.
    private bool IsAwaited(IlInstruction task) => task.Users.Exists(user => user switch
    {
        { Callee.Name: "Await" or "get_Result" } => true,
        { Callee: { } callee } when walk.IsOfApplication(callee.DeclaringType) => true,
        { Callee.Name: nameof(Task.WhenAny) } => false,
        _ when GivesTask(user) => IsAwaited(user),
        { Callee.IsSpecialName: true, Callee.IsConstructor: false } => user.Callee.Name.StartsWith("set_", StringComparison.Ordinal),
        { Callee.Name: "Count" or "Any" } => user.Inputs.Length > 1,

        // A build for debugging keeps each local of an async method in a field.
        { Kind: "stfld", Operand: FieldInfo local } when local.Name.Contains(">5__", StringComparison.Ordinal) =>
            walk.Read(local.DeclaringType!.GetMethod("MoveNext", CodeWalk.Declared)!).Instructions
                .Exists(each => each.Kind is "ldfld" or "ldflda" && local.Equals(each.Operand)),
        _ => true,
    });

    /// <summary>Only the class itself can call its protected methods.</summary>
    private bool IsChecked(MethodBase method) => walk.IsOwn(method.DeclaringType) && !CodeWalk.Has<TrustedCodeAttribute>(method);

    private string? FindIn(CompiledMethod compiled, Func<IEnumerable<MethodBase>, string?> findCall, string cure)
    {
        var method = compiled.Method;
        var isAsyncVoid = method is MethodInfo { ReturnType.Name: "Void" } && method.IsDefined(typeof(AsyncStateMachineAttribute));
        if (isAsyncVoid && CodeWalk.IsGenerated(method) && findCall([method]) is { } inLambda)
            return $"{CodeWalk.NameOf(method)} calls {inLambda} in an async lambda that returns no task, {cure}";
        foreach (var each in compiled.Instructions)
        {
            var isLeftBehind = GivesTask(each) ? !IsAwaited(each) || DropsInnerTask(each) : Starters.Contains(each.Callee?.DeclaringType);
            if (isLeftBehind && findCall(walk.TargetsOf(each).Concat(LambdasOf(each))) is { } write)
                return $"{CodeWalk.NameOf(method)} does not await the work that calls {write}, {cure}";
        }

        return null;
    }

    private IEnumerable<MethodBase> LambdasOf(IlInstruction call) =>
        from maker in call.Inputs.SelectMany(makers => makers)
        where maker is { Kind: "newobj", Inputs: [_, [{ Kind: "ldftn" or "ldvirtftn" }]] }
        from target in walk.TargetsOf(maker.Inputs[1][0])
        select target;

    private string? FindAsk(IEnumerable<MethodBase> roots) =>
        walk.From(roots, IsUntrusted).SelectMany(method => method.Instructions).Select(each => each.Callee)
            .FirstOrDefault(callee => callee?.DeclaringType == typeof(EntityRef) && callee.Name is "Ask" or "AskRepeating")?.Name;

    private string? FindWrite(IEnumerable<MethodBase> roots) =>
        walk.From(roots, IsChecked).SelectMany(method => method.Instructions).Select(each => each.Operand as MethodBase)
            .FirstOrDefault(IsWrite)?.Name;
}
