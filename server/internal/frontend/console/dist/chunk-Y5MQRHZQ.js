import{b as r}from"./chunk-JF7SDVM2.js";import{H as o,Ma as e,Na as n}from"./app.js";function d(t){return o(e,{label:r.note,children:o(n,{...t,maxLength:256})})}export{d as a};
