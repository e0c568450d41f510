using System.Reflection;
using System.Reflection.Emit;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization;
using Actors.Typed.RoundTrips;

namespace Actors.Hosting.NamedTypes;

/// <summary>Finds the types that the default JSON keeps whole: sealed records of texts, numbers, arrays and such records.</summary>
/// <remarks>No code of the application runs when they are read. So their messages need no read-back.</remarks>
internal static class PlainTypes
{
    private const int MaxDepth = 8;

    // A local DateTime may change in the hour that daylight saving skips.
    private static readonly HashSet<Type> Scalars =
    [
        typeof(string), typeof(bool), typeof(byte), typeof(int), typeof(long), typeof(double), typeof(decimal), typeof(Guid),
        typeof(DateTimeOffset), typeof(TimeSpan),
    ];

    public static bool IsPlain(Type type, int depth = 0)
    {
        if (Scalars.Contains(Nullable.GetUnderlyingType(type) ?? type))
            return true;
        if (depth == MaxDepth)
            return false;
        if (type.IsSZArray)
            return IsPlain(type.GetElementType()!, depth + 1);

        var isSimpleClass = type.IsSealed && type.BaseType == typeof(object) && !type.GetInterfaces().Any(ChangesJson);
        if (!isSimpleClass || HasJsonAttribute(type) || type.GetConstructors() is not [var constructor])
            return false;
        var fields = Array.ConvertAll(constructor.GetParameters(), FieldOf);
        var hasOtherState = fields.Contains(null) || type.GetFields(StateFields.Own).Length != fields.Length;
        var hasOtherMembers = type.GetProperties().Length != fields.Length || type.GetMembers(StateFields.Own).Any(HasJsonAttribute);
        return !hasOtherState && !hasOtherMembers && OnlyStores(constructor, fields!)
            && fields.All(field => IsPlain(field!.FieldType, depth + 1));
    }

    /// <summary>JSON replaces half of a surrogate pair with this character. That is the only loss in a plain type.</summary>
    public static bool MayHaveBrokenText(ReadOnlySpan<byte> json) => json.IndexOf("\uFFFD"u8) >= 0;

    private static bool ChangesJson(Type contract) =>
        IsOfJson(contract) || contract.Namespace?.StartsWith("System.Collections", StringComparison.Ordinal) is true;

    private static bool IsOfJson(Type type) => type.Assembly == typeof(JsonSerializer).Assembly;

    private static bool HasJsonAttribute(MemberInfo member) => member.IsDefined(typeof(JsonAttribute), inherit: false);

    /// <summary>The field of the public auto-property with the parameter's name and type, or null.</summary>
    private static FieldInfo? FieldOf(ParameterInfo parameter)
    {
        var owner = parameter.Member.DeclaringType!;
        var namesakes = owner.GetProperties().Where(each => each.Name.Equals(parameter.Name, StringComparison.OrdinalIgnoreCase)).ToList();
        var isAutomatic = namesakes is [var property] && property.PropertyType == parameter.ParameterType
            && property.GetGetMethod()?.IsDefined(typeof(CompilerGeneratedAttribute)) is true;
        return isAutomatic ? owner.GetField($"<{parameter.Name}>k__BackingField", StateFields.Own) : null;
    }

    /// <summary>True for the constructor that C# makes for a positional record without initializers.</summary>
    private static bool OnlyStores(ConstructorInfo constructor, FieldInfo[] fields)
    {
        const int LastShortArgument = 3;
        List<byte> stores = [];
        for (var argument = 1; argument <= fields.Length; argument++)
        {
            byte[] load = argument > LastShortArgument ? [Of(OpCodes.Ldarg_S), (byte)argument] : [(byte)(Of(OpCodes.Ldarg_0) + argument)];
            var field = BitConverter.GetBytes(fields[argument - 1].MetadataToken);
            stores.AddRange([Of(OpCodes.Ldarg_0), .. load, Of(OpCodes.Stfld), .. field]);
        }

        stores.AddRange(Of(OpCodes.Ldarg_0), Of(OpCodes.Call));
        ReadOnlySpan<byte> code = constructor.GetMethodBody()?.GetILAsByteArray();
        return code.StartsWith([.. stores]) && code[(stores.Count + sizeof(int))..].Trim(Of(OpCodes.Nop)).SequenceEqual([Of(OpCodes.Ret)]);

        static byte Of(OpCode operation) => (byte)operation.Value;
    }
}
