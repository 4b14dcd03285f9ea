package dev.skep.api.wire.codec;

import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.MethodType;
import java.lang.reflect.Constructor;
import tools.jackson.databind.BeanDescription;
import tools.jackson.databind.DeserializationConfig;
import tools.jackson.databind.DeserializationContext;
import tools.jackson.databind.deser.SettableBeanProperty;
import tools.jackson.databind.deser.ValueInstantiator;
import tools.jackson.databind.deser.ValueInstantiators;
import tools.jackson.databind.deser.bean.PropertyValueBuffer;
import tools.jackson.databind.introspect.AnnotatedWithParams;

/**
 * Instantiates records through a cached method handle that takes all components as an array. By
 * default, Jackson adapts its handle to the argument count on every call, which takes longer than
 * parsing the arguments.
 */
final class RecordInstantiators extends ValueInstantiators.Base {
  @Override
  public ValueInstantiator modifyValueInstantiator(
      DeserializationConfig config,
      BeanDescription.Supplier description,
      ValueInstantiator instantiator) {
    AnnotatedWithParams creator = instantiator.getWithArgsCreator();
    return description.getBeanClass().isRecord()
            && creator != null
            && creator.getAnnotated() instanceof Constructor<?> constructor
        ? new MethodHandleInstantiator(instantiator, spreaderHandle(constructor))
        : instantiator;
  }

  private static MethodHandle spreaderHandle(Constructor<?> constructor) {
    try {
      constructor.setAccessible(true);
      return MethodHandles.lookup()
          .unreflectConstructor(constructor)
          .asFixedArity()
          .asSpreader(Object[].class, constructor.getParameterCount())
          .asType(MethodType.methodType(Object.class, Object[].class));
    } catch (IllegalAccessException e) {
      throw new IllegalStateException(constructor + " is not accessible", e);
    }
  }

  private static final class MethodHandleInstantiator extends ValueInstantiator.Delegating {
    private static final long serialVersionUID = 1;

    private final transient MethodHandle constructor;

    MethodHandleInstantiator(ValueInstantiator delegate, MethodHandle constructor) {
      super(delegate);
      this.constructor = constructor;
    }

    @Override
    public ValueInstantiator createContextual(
        DeserializationContext context, BeanDescription.Supplier description) {
      return this;
    }

    @Override
    public Object createFromObjectWith(
        DeserializationContext context,
        SettableBeanProperty[] properties,
        PropertyValueBuffer buffer) {
      return createFromObjectWith(context, buffer.getParameters(context, properties));
    }

    @Override
    public Object createFromObjectWith(DeserializationContext context, Object[] components) {
      try {
        return constructor.invokeExact(components);
      } catch (Error e) {
        throw e;
      } catch (Throwable e) {
        return context.handleInstantiationProblem(getValueClass(), components, e);
      }
    }
  }
}
