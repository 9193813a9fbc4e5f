/** Modal forms. Every change is made in one, so nothing happens on a single click, and a failure is shown beside its input. */
import type { ComponentChildren, VNode } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { session } from '../state/api.ts';
import { visible } from '../state/format.ts';
import { asRequestError, refreshAll } from '../state/live.ts';
import { Store, useStore } from '../state/store.ts';
import { Notice } from './basics.tsx';

/** The text of a form's field. */
export type Fields = (name: string) => string;

export interface FormProps {
  readonly submit: string;
  readonly danger?: boolean;
  /** Resolves to the message that reports success, or to null if the form stays open. */
  readonly onSubmit: (fields: Fields) => Promise<string | null>;
  readonly onEdit?: () => void;
  readonly children?: ComponentChildren;
}

const TOAST_MS = 4000;
const toast = new Store<{ readonly text: string } | null>(null);

export function announce(text: string): void {
  const shown = { text };
  toast.set(shown);
  setTimeout(() => toast.value === shown && toast.set(null), TOAST_MS);
}

export function Toast(): VNode {
  const shown = useStore(toast);
  return (
    <div role="status" aria-label="Result">
      {shown !== null && <div class="toast">{visible(shown.text)}</div>}
    </div>
  );
}

export function Form({
  submit,
  danger,
  onSubmit,
  onEdit,
  onClose,
  children,
}: FormProps & { onClose?: () => void }): VNode {
  const [state, setState] = useState<{ busy: boolean; error: string | null }>({ busy: false, error: null });
  const send = async (form: HTMLFormElement): Promise<void> => {
    const data = new FormData(form);
    setState({ busy: true, error: null });
    try {
      const done = await onSubmit((name) => (data.get(name) as string | null) ?? '');
      setState({ busy: false, error: null });
      if (done === null) return;
      announce(done);
      refreshAll();
      onClose?.();
    } catch (error) {
      setState({ busy: false, error: asRequestError(error).message });
    }
  };
  return (
    <form
      class="form"
      onInput={onEdit}
      onSubmit={(event) => {
        event.preventDefault();
        if (!state.busy) void send(event.currentTarget);
      }}
    >
      {children}
      {state.error !== null && <Notice tone="bad">{visible(state.error)}</Notice>}
      <div class="actions">
        {onClose && (
          <button type="button" onClick={onClose}>
            Cancel
          </button>
        )}
        <button type="submit" class={danger === true ? 'danger solid' : 'primary'} aria-busy={state.busy}>
          {submit}
        </button>
      </div>
    </form>
  );
}

export function Modal({
  title,
  onClose,
  children,
}: {
  title: string;
  onClose: () => void;
  children: ComponentChildren;
}): VNode {
  const dialog = useRef<HTMLDialogElement>(null);
  useLayoutEffect(() => {
    const element = dialog.current;
    element?.showModal();
    return () => element?.close();
  }, []);
  return (
    <dialog ref={dialog} aria-label={title} onClose={onClose}>
      <h2>{visible(title)}</h2>
      {children}
    </dialog>
  );
}

/** A button that opens a form. Absent on a read-only node. */
export function Action({
  label,
  title = label,
  primary,
  ...form
}: FormProps & { label: string; title?: string; primary?: boolean }): VNode | null {
  const [isOpen, setOpen] = useState(false);
  if (typeof session.value === 'object' && session.value?.readOnly === true) return null;
  const close = (): void => {
    setOpen(false);
    form.onEdit?.();
  };
  return (
    <>
      <button
        type="button"
        class={primary === true ? 'primary' : form.danger === true ? 'danger' : undefined}
        onClick={() => setOpen(true)}
      >
        {label}
      </button>
      {isOpen && (
        <Modal title={title} onClose={close}>
          <Form {...form} onClose={close} />
        </Modal>
      )}
    </>
  );
}

interface FieldProps {
  readonly label: string;
  readonly name: string;
  readonly initial?: string;
  readonly hint?: string;
  readonly type?: 'text' | 'number' | 'password' | 'new-password' | 'lines';
  readonly required?: boolean;
}

const AUTOCOMPLETE: Readonly<Record<string, string>> = { password: 'current-password', 'new-password': 'new-password' };

export function Field({ label, name, initial = '', hint = '', type = 'text', required = false }: FieldProps): VNode {
  const shared = { name, required, placeholder: hint, defaultValue: initial, spellcheck: false };
  return (
    <label class="field">
      <span>{label}</span>
      {type === 'lines' ? (
        <textarea {...shared} rows={4} />
      ) : (
        <input {...shared} type={type.replace('new-', '') as 'text'} autocomplete={AUTOCOMPLETE[type] ?? 'off'} />
      )}
    </label>
  );
}

/** The browser keeps the choice, so that a render does not reset it. */
export function Options({
  values,
  labels,
  initial,
}: {
  values: readonly string[];
  labels?: Readonly<Record<string, string>>;
  initial?: string | undefined;
}): VNode {
  return (
    <>
      {values.map((value) => (
        <option key={value} value={value} {...{ defaultSelected: value === initial }}>
          {labels?.[value] ?? value}
        </option>
      ))}
    </>
  );
}

export function Select({
  label,
  name,
  ...options
}: Parameters<typeof Options>[0] & { label: string; name: string }): VNode {
  return (
    <label class="field">
      <span>{label}</span>
      <select name={name}>
        <Options {...options} />
      </select>
    </label>
  );
}

export function numberOf(text: string): number | undefined {
  return text.trim() === '' ? undefined : Number(text);
}

/** Reads lines of `key=value`. */
export function pairsOf(label: string, text: string): readonly (readonly [string, string])[] {
  return text.split('\n').flatMap((line) => {
    const at = line.indexOf('=');
    if (line.trim() === '') return [];
    if (at < 1) throw new Error(`${label}: "${line}" is not key=value`);
    return [[line.slice(0, at).trim(), line.slice(at + 1).trim()] as const];
  });
}
