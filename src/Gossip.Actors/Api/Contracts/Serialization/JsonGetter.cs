using System.Buffers.Binary;
using System.Collections;
using System.Collections.Frozen;
using System.Reflection;
using System.Reflection.Emit;
using System.Runtime.CompilerServices;

namespace Gossip.Actors.Api.Contracts.Serialization;

/// <summary>
/// Says where the getter of a property takes its value from. It reads the getter's code, because
/// names cannot tell <c>Total =&gt; _total</c> from <c>Total =&gt; _total * 2</c>.
/// </summary>
/// <param name="Fields">The fields that it uses, also through other members; none if unknown.
/// </param>
/// <param name="Storage">The field whose value, or a copy of it, is returned; or null.</param>
internal sealed record JsonGetter(FieldInfo[] Fields, FieldInfo? Storage)
{
    /// <summary>How many calls deep a getter is followed. It ends a recursion.</summary>
    private const int DepthMax = 4;

    private static readonly JsonGetter Computed = new([], null);

    private static readonly FrozenDictionary<short, OpCode> OpCodeByValue = typeof(OpCodes)
        .GetFields().Select(field => (OpCode)field.GetValue(null)!)
        .ToFrozenDictionary(code => code.Value);

    /// <summary>How the names of the instructions begin that move values unchanged.</summary>
    private static readonly string[] Moves =
        ["nop", "ldarg.0", "ldloc", "stloc", "ldc.i4", "br.s", "box", "castclass", "ret"];

    /// <summary>The methods of .NET that return a collection with the same elements.</summary>
    private static readonly string[] Copies =
    [
        ".ctor", "AsEnumerable", "AsReadOnly", "ToArray", "ToDictionary", "ToHashSet",
        "ToImmutableArray", "ToImmutableDictionary", "ToImmutableHashSet", "ToImmutableList",
        "ToList",
    ];

    /// <summary>Describes a property, or a field that is itself a member of the JSON.</summary>
    public static JsonGetter Of(ICustomAttributeProvider? member) => member switch
    {
        FieldInfo field => new([field], field),
        PropertyInfo { GetMethod: { } getter } => OfMethod(getter, 0),
        _ => Computed,
    };

    /// <summary>Names the fields that a method uses, also through other methods of its type.
    /// </summary>
    public static IEnumerable<string> FieldsUsedBy(MethodInfo? method, int depth = 0) =>
        method is null || depth > DepthMax ? [] : InstructionsOf(method)
            .Select(instruction => instruction.Operand)
            .Where(used => used?.DeclaringType?.IsAssignableFrom(method.DeclaringType) is true)
            .SelectMany(used => used is FieldInfo
                ? [used.Name]
                : FieldsUsedBy(used as MethodInfo, depth + 1));

    /// <summary>The field behind the getter of an automatic property; otherwise null.</summary>
    public static FieldInfo? AutomaticFieldOf(MethodInfo? getter) =>
        getter?.IsDefined(typeof(CompilerGeneratedAttribute)) is true
        && getter.Name.StartsWith("get_", StringComparison.Ordinal)
            ? getter.DeclaringType!.GetField(
                $"<{getter.Name[4..]}>k__BackingField",
                BindingFlags.Instance | BindingFlags.NonPublic)
            : null;

    private static JsonGetter OfMethod(MethodInfo method, int depth)
    {
        if (AutomaticFieldOf(method) is { } automatic)
        {
            return new([automatic], automatic);
        }

        var code = InstructionsOf(method)
            .Select(one => (Instruction: one, Use: UseOf(one, method.DeclaringType!, depth)))
            .ToArray();
        JsonGetter[] uses = [.. code.Select(one => one.Use).OfType<JsonGetter>()];
        var usesOfThis = code.Count(one => one.Instruction.Code == OpCodes.Ldarg_0);
        if (usesOfThis > uses.Length || uses.Any(use => ReferenceEquals(use, Computed)))
        {
            return Computed;
        }

        // A getter such as "_lines ??= []" also returns what its field holds.
        FieldInfo[] fields = [.. uses.SelectMany(use => use.Fields).Distinct()];
        var isUnchanged = code.All(
            one => one.Use is { } use ? use.Storage is not null : KeepsValue(one.Instruction));
        var isInitialized =
            code.Any(one => one.Use is not null && one.Instruction.Code == OpCodes.Stfld);
        var isStorage =
            fields.Length == 1 && usesOfThis == uses.Length && (isUnchanged || isInitialized);
        return new(fields, isStorage ? fields[0] : null);
    }

    /// <summary>
    /// Describes the field or method of the owner that an instruction uses. Returns null for
    /// anything else, and for a method that a derived class may replace.
    /// </summary>
    private static JsonGetter? UseOf(Instruction instruction, Type owner, int depth)
    {
        if (instruction.Operand?.DeclaringType is not { } type || !type.IsAssignableFrom(owner))
        {
            return null;
        }

        return instruction.Operand switch
        {
            FieldInfo { IsStatic: false } field => new([field], field),
            MethodInfo { IsVirtual: true, IsFinal: false }
                when instruction.Code != OpCodes.Call => null,
            MethodInfo { IsStatic: false } method when !JsonTypes.IsOfNet(type) =>
                depth < DepthMax ? OfMethod(method, depth + 1) : Computed,
            _ => null,
        };
    }

    private static bool KeepsValue(Instruction instruction) => instruction.Operand switch
    {
        // Tools that measure test coverage add such calls.
        MethodInfo { IsStatic: true } method when method.ReturnType == typeof(void) => true,
        MethodBase { DeclaringType: { } type } method => Copies.Contains(method.Name)
            && method.GetParameters().Length <= 1
            && (method is MethodInfo || type.IsAssignableTo(typeof(IEnumerable)))
            && (JsonTypes.IsOfNet(type) || type.IsDefined(typeof(CompilerGeneratedAttribute))),
        _ => Moves.Any(move => instruction.Code.Name!.StartsWith(move, StringComparison.Ordinal)),
    };

    /// <summary>Decodes a method as ECMA-335, partition III, describes it.</summary>
    private static IEnumerable<Instruction> InstructionsOf(MethodInfo method)
    {
        const byte TwoBytePrefix = 0xFE;
        var bytes = method.GetMethodBody()?.GetILAsByteArray() ?? [];
        var typeArguments = method.DeclaringType!.GetGenericArguments();
        var methodArguments = method.GetGenericArguments();
        for (var at = 0; at < bytes.Length;)
        {
            var code = OpCodeByValue[bytes[at] == TwoBytePrefix
                ? BinaryPrimitives.ReadInt16BigEndian(bytes.AsSpan(at))
                : bytes[at]];
            at += code.Size;
            var operand = code.OperandType is OperandType.InlineField or OperandType.InlineMethod
                ? method.Module.ResolveMember(IntegerAt(at), typeArguments, methodArguments)
                : null;
            yield return new(code, operand);
            at += code.OperandType switch
            {
                OperandType.InlineNone => 0,
                OperandType.ShortInlineBrTarget or OperandType.ShortInlineI
                    or OperandType.ShortInlineVar => 1,
                OperandType.InlineVar => 2,
                OperandType.InlineI8 or OperandType.InlineR => 8,
                OperandType.InlineSwitch => 4 + (4 * IntegerAt(at)),
                _ => 4,
            };
        }

        int IntegerAt(int at) => BinaryPrimitives.ReadInt32LittleEndian(bytes.AsSpan(at));
    }

    private readonly record struct Instruction(OpCode Code, MemberInfo? Operand);
}
