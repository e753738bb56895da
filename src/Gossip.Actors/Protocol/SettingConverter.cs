using System.ComponentModel;
using System.Globalization;

namespace Gossip.Actors.Protocol;

/// <summary>
/// Lets the configuration binder of .NET read an element of a list in the options from text.
/// </summary>
/// <remarks>
/// The binder silently drops an element whose converter throws, and a topic would then lose its
/// protection or its scope because of a typing error. Text that cannot be read therefore becomes an
/// invalid value, which <see cref="GossipOptions.Refusals"/> reports.
/// </remarks>
internal abstract class SettingConverter : TypeConverter
{
    public override bool CanConvertFrom(ITypeDescriptorContext? context, Type sourceType) =>
        sourceType == typeof(string);

    /// <summary>
    /// Json.NET writes a type as a string if its converter can, and could then no longer read the
    /// objects that applications have stored.
    /// </summary>
    public override bool CanConvertTo(ITypeDescriptorContext? context, Type? destinationType) =>
        false;

    public override object? ConvertFrom(
        ITypeDescriptorContext? context, CultureInfo? culture, object value) =>
        value is string text ? Read(text) : base.ConvertFrom(context, culture, value);

    /// <summary>
    /// Lets a single value stand for a list of one, as in <c>Retention__Protected=orders</c>. The
    /// binder would ignore it. A list type can get a converter only at run time.
    /// </summary>
    public static void RegisterListOf<T>() => TypeDescriptor.AddAttributes(
        typeof(IReadOnlyList<T>), new TypeConverterAttribute(typeof(OfList<T>)));

    protected abstract object Read(string text);

    /// <summary>Splits <c>TOPIC=VALUE</c>. The value is empty if the text has none.</summary>
    protected static (string Topic, string Value) Split(string text) =>
        text.LastIndexOf('=') is > 0 and var end ? (text[..end], text[(end + 1)..]) : (text, "");

    internal sealed class OfList<T> : SettingConverter
    {
        /// <summary>An empty JSON array arrives as empty text.</summary>
        protected override object Read(string text) => text.Length == 0
            ? Array.Empty<T>()
            : [(T)TypeDescriptor.GetConverter(typeof(T)).ConvertFromInvariantString(text)!];
    }

    internal sealed class OfTopic : SettingConverter
    {
        protected override object Read(string text) =>
            TopicRef.IsPattern(text) ? TopicRef.AllOfMembers
            : TopicRef.TryParse(text, out var topic, out _) ? topic
            : default;
    }

    internal sealed class OfDid : SettingConverter
    {
        protected override object Read(string text) =>
            PastedText.TryParseDid(text, out var did, out _) ? did : Did.Invalid;
    }

    internal sealed class OfScopedTopic : SettingConverter
    {
        protected override object Read(string text)
        {
            var (topic, scope) = Split(text);
            return new ScopedTopic(topic, OfScope.Read(scope));
        }
    }

    /// <summary>Reads the scope of a <see cref="ScopedTopic"/> that is an object.</summary>
    internal sealed class OfScope() : EnumConverter(typeof(TopicScope))
    {
        public static TopicScope Read(string text) =>
            Enum.TryParse<TopicScope>(text, ignoreCase: true, out var scope)
                ? scope
                : (TopicScope)(-1);

        public override object? ConvertFrom(
            ITypeDescriptorContext? context, CultureInfo? culture, object value) =>
            value is string text ? Read(text) : base.ConvertFrom(context, culture, value);
    }

    internal sealed class OfTopicMethod : SettingConverter
    {
        protected override object Read(string text)
        {
            var (topic, method) = Split(text);
            return new TopicMethod(topic, method);
        }
    }
}
