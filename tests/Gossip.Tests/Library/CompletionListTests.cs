using System.ComponentModel;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.RegularExpressions;
using Gossip.Actors;
using Gossip.Actors.Protocol;
using Gossip.Actors.Transport;

namespace Gossip.Tests.Library;

/// <summary>Checks what an editor offers to the author of an application.</summary>
public sealed partial class CompletionListTests
{
    private static readonly Type[] Exported = typeof(GossipNode).Assembly.GetExportedTypes();

    /// <summary>The methods and properties of a node, including extension methods.</summary>
    private static readonly MemberInfo[] NodeMembers =
    [
        .. typeof(GossipNode).GetMembers(BindingFlags.Public | BindingFlags.Instance)
            .Where(member => member is not MethodBase { IsSpecialName: true }),
        .. from type in Exported.Concat(typeof(object).Assembly.GetExportedTypes())
           where type.IsDefined(typeof(ExtensionAttribute))
           from method in type.GetMethods()
           where method.IsDefined(typeof(ExtensionAttribute))
               && method.GetParameters()[0].ParameterType.IsAssignableFrom(typeof(GossipNode))
           select method,
    ];

    private static IEnumerable<MemberInfo> Offered => NodeMembers.Where(m => !IsHidden(m));

    /// <summary>The pages for users, without those that list the names of old releases.</summary>
    private static IEnumerable<string> Manual => SourceTree.Files
        .Where(file => ManualPage().IsMatch(file)).Select(SourceTree.Read);

    [Fact]
    public void A_node_offers_at_most_60_names() =>
        Assert.InRange(Offered.DistinctBy(member => member.Name).Count(), 1, 60);

    [Fact]
    public void The_reference_explains_exactly_the_names_that_a_node_offers() => Assert.Equal(
        Offered.Select(member => member.Name).Distinct().Order(StringComparer.Ordinal),
        Find(ExplainedName(), SourceTree.Read("docs/reference/node.md"))
            .Order(StringComparer.Ordinal));

    [Fact]
    public void The_manual_calls_no_hidden_member_of_a_node() => Assert.Empty(
        NodeMembers.Where(IsHidden).Select(member => member.Name)
            .Intersect(Manual.SelectMany(page => Find(NodeCall(), page))));

    [Fact]
    public void Hidden_members_of_a_node_compile_without_a_warning() =>
        Assert.DoesNotContain(NodeMembers, member => member.IsDefined(typeof(ObsoleteAttribute)));

    [Fact]
    public void A_type_of_the_protocol_is_offered_only_if_a_documented_call_needs_it()
    {
        var named = Manual.SelectMany(page => Find(Code(), page))
            .SelectMany(code => Find(TypeName(), code)).ToHashSet();
        var visible = Exported.Where(type => !type.IsNested && !IsHidden(type)).ToList();
        var documented = visible.Where(type => named.Contains(type.Name.Split('`')[0]));

        var needed = FindReachable(documented.Concat(Offered.SelectMany(TypesOf)));

        Assert.All(
            visible.Where(type => type.Namespace == typeof(Did).Namespace),
            type => Assert.True(needed.Contains(type), $"Hide or document {type.Name}."));
    }

    [Fact]
    public void Everything_obsolete_is_hidden()
    {
        // The compiler marks the constructors of types with required members as obsolete.
        var obsolete = Exported.SelectMany(type => type.GetMembers().Append(type))
            .Where(member => member is not ConstructorInfo
                && member.Module == typeof(GossipNode).Module
                && member.IsDefined(typeof(ObsoleteAttribute)))
            .ToArray();

        Assert.NotEmpty(obsolete);
        Assert.All(obsolete, member => Assert.True(IsHidden(member)));
    }

    [Theory]
    [InlineData(typeof(TopicCommit))]
    [InlineData(typeof(IConnection))]
    public void What_only_a_store_or_transport_needs_is_hidden(Type type) =>
        Assert.True(IsHidden(type));

    [Fact]
    public void No_method_of_the_main_namespace_needs_a_hidden_type() => Assert.Empty(
        from type in Exported
        where type.Namespace == typeof(GossipNode).Namespace && !IsHidden(type)
        from method in type.GetMethods()
        where !IsHidden(method)
        from used in method.GetParameters().Append(method.ReturnParameter)
            .SelectMany(parameter => WithArguments(parameter.ParameterType))
        where IsHidden(used)
        select $"{type.Name}.{method.Name} uses {used.Name}");

    /// <summary>Follows the signatures of all members that are not hidden.</summary>
    private static HashSet<Type> FindReachable(IEnumerable<Type> roots)
    {
        var reached = new HashSet<Type>();
        var open = new Queue<Type>(roots);
        while (open.TryDequeue(out var type))
        {
            if (type.Module == typeof(GossipNode).Module && !IsHidden(type) && reached.Add(type))
            {
                var members = type.GetMembers().Where(member => !IsHidden(member));
                members.SelectMany(TypesOf).ToList().ForEach(open.Enqueue);
            }
        }

        return reached;
    }

    private static IEnumerable<Type> TypesOf(MemberInfo member) => member switch
    {
        Type nested => [nested],
        PropertyInfo property => WithArguments(property.PropertyType),
        MethodInfo { IsSpecialName: false } method => method.GetParameters()
            .Append(method.ReturnParameter).SelectMany(used => WithArguments(used.ParameterType)),
        _ => [],
    };

    private static IEnumerable<string> Find(Regex pattern, string text) =>
        pattern.Matches(text).Select(match => match.Groups[1].Value);

    [GeneratedRegex(@"^(README|docs/(?!internals/|reference/from-).*)\.md$")]
    private static partial Regex ManualPage();

    /// <summary>A name in the first column of a table.</summary>
    [GeneratedRegex(@"(?<=^\|[^|\n]*)`(\w+)`", RegexOptions.Multiline)]
    private static partial Regex ExplainedName();

    [GeneratedRegex(@"[nN]ode\.(\w+)")]
    private static partial Regex NodeCall();

    [GeneratedRegex("`+([^`]+)`+")]
    private static partial Regex Code();

    [GeneratedRegex(@"(?<![\w.])([A-Z]\w+)")]
    private static partial Regex TypeName();

    private static IEnumerable<Type> WithArguments(Type type) =>
        type.GenericTypeArguments.SelectMany(WithArguments).Append(type);

    private static bool IsHidden(MemberInfo member) =>
        member.GetCustomAttribute<EditorBrowsableAttribute>(inherit: false)
            is { State: EditorBrowsableState.Never };
}
